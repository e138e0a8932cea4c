#include "cli/cluster/meta_commands.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>
#include <string>
#include <thread>

#include "admin/api/metadata.h"
#include "backup/notes.h"
#include "cli/cluster/admin_call.h"
#include "cli/cluster/backup_commands.h"
#include "cli/cluster/cluster_options.h"
#include "cli/commands.h"
#include "cli/exit_codes.h"
#include "cluster/members/recovery.h"
#include "drives/copies/metadata_copies.h"
#include "env/host.h"
#include "env/run_task.h"
#include "kv/kv.h"
#include "node/local_node.h"

namespace predastore::cli {

namespace {

constexpr std::chrono::seconds kAskAgainAfter{1};

struct Parsed : AskingArguments {
  std::string name;
  bool is_learner = false;
  bool is_sure = false;
};
using Shared = std::shared_ptr<Parsed>;

std::int64_t lag_of(const api::Member& member, const api::Members& group) {
  return static_cast<std::int64_t>(group.last_index - member.stored_index);
}

int show(const Parsed& parsed, const Reply<api::Members>& reply) {
  return reply.print(parsed.cluster, [](const api::Members& group) {
    constexpr const char* kLine = "{:<8}  {:<16}  {:<16}  {:<7}  {:<5}  {:>12}  {}\n";
    fmt::print(kLine, "NAME", "NODE", "REPLICA", "ROLE", "UP", "LAG", "");
    for (const api::Member& member : group.members) {
      const char* role = member.leads ? "leader" : member.votes ? "voter" : "learner";
      fmt::print(kLine, member.name, member.node, member.replica, role, member.heard ? "yes" : "no",
                 lag_of(member, group), member.needs_snapshot ? "needs a snapshot" : "");
    }
  });
}

Reply<api::Members> change(const Parsed& parsed, const std::string& verb) {
  return call_cluster(parsed.cluster, api::kChangeMember, {parsed.name, verb});
}

bool is_meant(const Parsed& parsed, const api::Member& member) {
  return member.name == parsed.name || member.node == parsed.name;
}

bool has_replica(const Parsed& parsed) {
  return std::ranges::any_of(call_cluster(parsed.cluster, api::kListMembers).body.members,
                             [&](const api::Member& member) { return is_meant(parsed, member); });
}

// A learner first; it votes when it has caught up, which may take its time.
int add_member(const Parsed& parsed) {
  const auto added = change(parsed, "add");
  if (added.exit_code == kExitUnreachable) return added.exit_code;
  // The leader may have been faster: it gives nodes votes by itself.
  const bool is_there = added.exit_code != 0 && has_replica(parsed);
  if ((added.exit_code != 0 && !is_there) || parsed.is_learner) return show(parsed, added);
  fmt::print(stderr, "{} is a learner and becomes a voter when it has caught up\n", parsed.name);
  for (;;) {
    const auto listed = call_cluster(parsed.cluster, api::kListMembers);
    if (listed.exit_code != 0 && listed.exit_code != kExitUnreachable) return listed.exit_code;
    for (const api::Member& member : listed.body.members) {
      if (!is_meant(parsed, member)) continue;
      if (member.votes) return show(parsed, listed);
      if (member.heard && lag_of(member, listed.body) <= 64) {
        const auto promoted = change(parsed, "promote");
        if (promoted.exit_code == 0) return show(parsed, promoted);
      }
    }
    std::this_thread::sleep_for(kAskAgainAfter);
  }
}

// Copies of the replica before are of no use from then on: they are not of the new one.
Task<Result<cluster::Recovered>> recover(Environment env, node::Config config) {
  PREDA_CO_TRY(const drives::MetadataPlace place,
               co_await drives::find_what_is_left(env, std::move(config)));
  auto recovered =
      co_await cluster::recover_metadata(env, node::local_node(place.config), kv::open_rocks);
  if (place.copies) co_await place.copies->close();
  co_return std::move(recovered);
}

int recover_here(const Parsed& parsed) {
  PREDA_TRY_EXIT(kExitNotFound, const auto text, node::load_text(parsed.cluster.config_file));
  node::ConfigCheck check = node::check_config(text, parsed.cluster.config_file);
  if (!check.config) {
    fmt::print(stderr, "{}\n", check.report(parsed.cluster.config_file));
    return kExitConfig;
  }
  if (!parsed.is_sure)
    return fail(kExitUsage,
                "recovery creates a new Raft group from this node's replica. Changes that this "
                "replica lacks are lost, and the other replicas become permanently unusable. Read "
                "docs/guides/runbooks.md, then repeat the command with --yes");
  ProductionHost host{2};
  PREDA_TRY_EXIT(kExitFailed, const auto recovered,
                 run_until_done(host.loop, recover(host.environment(), *check.config)));
  fmt::print(
      "replica {:016x} is the only voter of the new group {:016x}; its log ends at {}\n"
      "next: move away the meta directory of every other node and start all nodes. The leader "
      "assigns replicas and votes automatically\n"
      "temporary credentials are invalid\n"
      "the sweep is off until `predastore cluster set --sweep on`\n{}",
      recovered.identity.id.value(), recovered.identity.group, recovered.last_index,
      backup::kRevertedProtections);
  return kExitOk;
}

}  // namespace

void add_meta_commands(CLI::App& root, std::function<int()>* command) {
  auto parsed = make_arguments<Parsed>(command);
  CLI::App* meta = add_family(root, "meta", "Manage metadata replicas and backups");
  add_asking_command(
      *meta, parsed, "ls", "List the replicas with their role and lag",
      [](const Parsed& p) { return show(p, call_cluster(p.cluster, api::kListMembers)); });
  const auto named = [&](CLI::App* app) {
    app->add_option("NODE", parsed->name, "Node name or id")->required();
    return app;
  };
  named(add_asking_command(*meta, parsed, "add", "Add a voting replica on a node", add_member))
      ->add_flag("--learner", parsed->is_learner, "Add the replica as a non-voting learner");
  const auto add_verb = [&](const std::string& verb, const char* help) {
    named(add_asking_command(*meta, parsed, verb, help,
                             [verb](const Parsed& p) { return show(p, change(p, verb)); }));
  };
  add_verb("promote", "Promote a learner that has caught up to a voter");
  add_verb("demote", "Demote a voter to a learner");
  add_verb("remove", "Remove a node's replica from the Raft group");
  add_verb("transfer", "Transfer leadership to a node");
  CLI::App* recover = meta->add_subcommand(
      "recover", "Create a new Raft group from one replica after a permanent loss of quorum");
  recover
      ->add_option("--config", parsed->cluster.config_file,
                   "Recover from the stopped node with this configuration file")
      ->required();
  recover->add_flag("--yes", parsed->is_sure,
                    "Confirm the recovery; otherwise only describe its effects");
  recover->callback([parsed] { *parsed->command = [parsed] { return recover_here(*parsed); }; });
  add_backup_commands(*meta, command);
  meta->footer(
      "Membership changes run one at a time. A change that would break the quorum is rejected.\n\n"
      "EXAMPLES\n"
      "    predastore meta ls\n"
      "    predastore meta add n4\n"
      "    predastore meta promote n4\n"
      "    predastore meta demote n2\n"
      "    predastore meta remove n2\n"
      "    predastore meta transfer n1\n"
      "    predastore meta recover --config /etc/predastore/predastore.toml\n"
      "    predastore meta backup /backup/metadata\n"
      "    predastore meta schedule --endpoint https://s3.example.org --bucket backups --key-file "
      "key.toml\n"
      "    predastore meta restore --from-drives --config /etc/predastore/predastore.toml\n"
      "    predastore meta restore /backup/metadata --config /etc/predastore/predastore.toml\n\n"
      "SEE ALSO\n"
      "  predastore node, predastore status");
}

}  // namespace predastore::cli
