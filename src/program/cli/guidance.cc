#include "cli/guidance.h"

#include <array>

#include "base/parse.h"

namespace predastore::cli {
namespace {

// The guesses in a row are separated by commas.
constexpr std::array kGuesses = {
    std::pair{
        "start,up,serve,restart",
        "To run a server in the foreground, use `predastore server DIR`. An installed node is "
        "a service: use `systemctl start predastore` or `systemctl restart predastore`. "
        "`predastore demo` starts a demo."},
    std::pair{"stop,down,shutdown,kill,cluster stop,node stop",
              "To stop `predastore server`, press Ctrl-C or send it SIGTERM. An installed node "
              "stops with `systemctl stop predastore`, and a demo with `predastore demo stop`."},
    std::pair{"init,setup,install,create,cluster create",
              "`predastore server DIR` creates a server on its first start. "
              "`predastore cluster init` creates a cluster that runs as a service, and "
              "`predastore bucket create NAME` creates a bucket."},
    std::pair{"repair,rebuild,fix,drive repair,cluster repair,cluster heal",
              "Repair is automatic, and `predastore heal status` shows its progress. If a problem "
              "needs a command, `predastore status` names it."},
    std::pair{"check,verify,drive check",
              "`predastore scrub start` verifies the stored data. `predastore status` checks the "
              "cluster, and `predastore config check` its configuration file."},
    std::pair{"backup,snapshot,cluster backup",
              "`predastore standby` keeps a copy of a cluster at a second site, and "
              "`predastore replication` copies buckets to another S3 service. "
              "`predastore meta backup` saves only the metadata, without the data on the drives."},
    std::pair{"restore,undelete,undo,cluster restore",
              "`predastore bucket restore` restores deleted or overwritten objects from the trash "
              "or from versions. `predastore recover` restores the metadata of a stopped node."},
    std::pair{"upgrade,update,cluster upgrade,node upgrade",
              "To upgrade, install the new release and restart one node at a time; see the guide "
              "\"Upgrade\". `predastore status` shows which nodes still need it."},
    std::pair{"ls,list,buckets",
              "`predastore bucket ls` lists the buckets. To list objects, use an S3 client, such "
              "as the AWS CLI or rclone; `predastore env` prints its settings."},
    std::pair{"cp,mv,rm,cat,put,get,sync,upload,download,object,s3",
              "To copy or delete objects, use an S3 client, such as the AWS CLI or rclone; "
              "`predastore env` prints its settings. `predastore import` copies whole buckets "
              "from another store."},
    std::pair{"mb,mkdir", "Did you mean `predastore bucket create`?"},
    std::pair{"trash restore,trash undelete", "Did you mean `predastore bucket restore`?"},
    std::pair{"rb", "Did you mean `predastore bucket rm`?"},
    std::pair{"scheme,erasure,ec,parity,bucket scheme",
              "`predastore bucket set NAME --rs DATA+PARITY` sets the Reed-Solomon scheme of new "
              "objects, and `predastore rs migrate` converts the existing ones."},
    std::pair{"info,cluster status,cluster health,cluster info,demo status,node status",
              "Did you mean `predastore status`?"},
    std::pair{"credentials,login,export",
              "`predastore env` prints the endpoint and the root key. `predastore key create` "
              "creates a key for an application."},
    std::pair{"log,logs",
              "`predastore server` logs to standard error, and an installed node to "
              "`journalctl -u predastore`. `predastore trace` shows the S3 requests."},
    std::pair{"disk,disks", "Did you mean `predastore drive`?"},
    std::pair{"df,usage", "Did you mean `predastore du`?"},
    std::pair{"join,cluster join,cluster add",
              "To add a node, run `predastore node token` in the cluster, and then "
              "`predastore node join` on the new machine."}};

// Each job has one recommended command. Its neighbours name it, and state their own case.
constexpr std::array kChoices = {
    // Recover the metadata
    std::pair{"recover",
              "Start with this command when a node has lost its metadata or its configuration, or "
              "the cluster its quorum. It selects the method, and changes nothing without --yes."},
    std::pair{"meta recover",
              "Use `predastore recover` instead, which compares all sources and takes this step if "
              "it is the right one. Use this command only to select the metadata replica "
              "yourself."},
    std::pair{"meta restore",
              "Use `predastore recover` first. Use this command to restore a backup file, to "
              "verify the journal while the cluster runs, or if you need --drive, --until or "
              "--history."},
    std::pair{"node adopt",
              "Use `predastore recover` if metadata may be lost. Use this command if only the "
              "node's configuration and keys are lost, as after a reinstallation, or to install "
              "another certificate. It does not restore metadata."},
    // Check the data
    std::pair{"scrub start",
              "Use this command to check the stored data. It reads every shard while the cluster "
              "serves requests, and queues damaged shards for repair."},
    std::pair{"heal start",
              "To check the stored data, use `predastore scrub start`. Use this command if you "
              "suspect that shards are missing. It compares the drives' indexes with the metadata "
              "without reading the data, and also resumes a paused repair."},
    std::pair{"cluster reconcile",
              "To check the stored data, use `predastore scrub start`, and to find missing shards, "
              "`predastore heal start`. Use this command for the same search if a paused repair "
              "must stay paused."},
    std::pair{"fsck",
              "To check the data of a running node, use `predastore scrub start`. Use this command "
              "if the node cannot start."},
    // Add a node
    std::pair{"node token",
              "Use this command to add a node. Copy the token to the new machine, and run "
              "`predastore node join` there."},
    std::pair{"node add",
              "To add a node, use `predastore node token`, and then `predastore node join` on the "
              "new machine. Use this command only if you install the node's configuration and "
              "keys yourself, for example with Ansible."},
    // Limit background work
    std::pair{"cluster set",
              "If background work slows clients down, start with --drive-speed, from which repair "
              "and rebalance derive their share of each drive. For a fixed limit in bytes per "
              "second, use --rate of `heal set`, `job set`, `import set`, `standby set` or "
              "`replication set`."},
    std::pair{"heal set",
              "If repair slows clients down, use `predastore cluster set --drive-speed` first. Use "
              "this command for a fixed limit, such as that of a slow network. A low limit delays "
              "the return to full redundancy."},
    std::pair{"job set",
              "If a rebalance slows clients down, use `predastore cluster set --drive-speed` "
              "first. Use this command for a fixed limit on the jobs in `predastore job ls`."},
    std::pair{"import set",
              "Use this command to spare the source of an import, or the link to it. For repair "
              "and rebalance, use `predastore cluster set --drive-speed`."},
    std::pair{"standby set",
              "Use --rate to spare the source of this standby, or the link to it. For repair and "
              "rebalance, use `predastore cluster set --drive-speed`."},
    std::pair{"replication set",
              "Use --rate to spare the destinations, or the links to them. For repair and "
              "rebalance, use `predastore cluster set --drive-speed`."}};

void add_choice_notes(const Command& group) {
  for (Command command : group.subcommands()) {
    for (const auto& [words, note] : kChoices) {
      if (command.path() == std::string{"predastore "} + words) command.when_to_use(note);
    }
    add_choice_notes(command);
  }
}

}  // namespace

void add_guidance(CommandLine& root) {
  root.overview({"server", "cluster", "demo", "run", "env", "bucket", "key", "status", "drive",
                 "node", "secret", "recover"},
                "EXAMPLES\n"
                "    predastore server ./s3      # run a server, and print its credentials\n"
                "    predastore status           # show its health\n"
                "    predastore help bucket      # show the options and examples of a command\n"
                "    predastore help --all       # list all commands");
  root.advise_with(advice_for_guess);
  add_choice_notes(root);
}

std::string advice_for_guess(std::string_view words) {
  for (const auto& [guesses, advice] : kGuesses) {
    if (list_contains(guesses, ',', words)) return advice;
  }
  return {};
}

}  // namespace predastore::cli
