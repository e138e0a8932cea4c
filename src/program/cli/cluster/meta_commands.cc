#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "admin/api/metadata.h"
#include "cli/cluster/cluster_command.h"
#include "cli/recovery/replica_commands.h"
#include "cli/table.h"

namespace predastore::cli {

namespace {

constexpr std::chrono::seconds kAskAgainAfter{1};

std::int64_t lag_of(const api::Member& member, const api::Members& group) {
  return static_cast<std::int64_t>(group.last_index - member.stored_index);
}

void print_members(const api::Members& group) {
  Table table{"NAME", "NODE", "REPLICA", "ROLE", "UP", numeric("LAG")};
  for (const api::Member& member : group.members) {
    const char* role = member.leads ? "leader" : member.votes ? "voter" : "learner";
    // A new leader knows nothing about a replica until it responds.
    const bool is_known = member.stored_index > 0 || member.heard;
    table.add(member.name, member.node, member.replica, role, member.heard ? "yes" : "no",
              is_known ? std::to_string(lag_of(member, group)) : "unknown",
              member.needs_snapshot ? "needs a snapshot" : "");
  }
  table.print();
}

// A learner first; it votes when it has caught up, which may take its time.
int add_member(const ClusterChoice& cluster, const std::string& name, bool is_learner) {
  const auto is_meant = [&](const api::Member& each) {
    return each.name == name || each.node == name;
  };
  const auto added = call_cluster(cluster, api::kChangeMember, {name, "add"});
  if (added.exit_code == kExitUnreachable) return added.exit_code;
  // The leader may have been faster: it gives nodes votes by itself.
  const bool is_there =
      added.exit_code != 0 &&
      std::ranges::any_of(call_cluster(cluster, api::kListMembers).body.members, is_meant);
  if ((added.exit_code != 0 && !is_there) || is_learner) return added.print(cluster, print_members);
  bool has_announced_wait = false;
  for (;;) {
    const auto listed = call_cluster(cluster, api::kListMembers);
    if (listed.exit_code != 0 && listed.exit_code != kExitUnreachable) return listed.exit_code;
    for (const api::Member& member : listed.body.members) {
      if (!is_meant(member)) continue;
      if (member.votes) return listed.print(cluster, print_members);
      if (!std::exchange(has_announced_wait, true))
        fmt::print(stderr, "{} is a learner and becomes a voter when it has caught up\n", name);
      if (member.heard && lag_of(member, listed.body) <= 64) {
        const auto promoted = call_cluster(cluster, api::kChangeMember, {name, "promote"});
        if (promoted.exit_code == 0) return promoted.print(cluster, print_members);
      }
    }
    std::this_thread::sleep_for(kAskAgainAfter);
  }
}

int recover_here(const std::string& config_file, const RecoveryOptions& options) {
  PREDA_TRY_EXIT(kExitNotFound, const auto text, node::load_text(config_file));
  node::ConfigCheck check = node::check_config(text, config_file);
  if (!check.config) {
    fmt::print(stderr, "{}\n", check.report(config_file));
    return kExitConfig;
  }
  return recover_replica(*check.config, options);
}

}  // namespace

void add_meta_commands(Command& root) {
  Command meta = root.group("meta", "Manage metadata replicas and backups");
  ClusterCommand{meta, "ls", "List the metadata replicas with their role and lag"}.sends(
      api::kListMembers, print_members);
  ClusterCommand add{meta, "add", "Add a voting metadata replica on a node"};
  const auto& name = add.argument("NODE", "Node name or id");
  add.runs(add_member, name, add.flag("--learner", "Add the replica as a non-voting learner"));
  const auto add_verb = [&](const char* verb, const char* help) {
    ClusterCommand change{meta, verb, help};
    change.sends(api::kChangeMember, print_members, change.argument("NODE", "Node name or id"),
                 change.state<std::string>(change.name() == "rm" ? "remove" : verb));
  };
  add_verb("promote", "Promote a learner that has caught up to a voter");
  add_verb("demote", "Demote a voter to a learner");
  add_verb("rm", "Remove a node's metadata replica from the Raft group");
  add_verb("transfer", "Transfer leadership to a node");

  Command recovery = meta.command(
      "recover", "Create a new Raft group from one metadata replica after a permanent quorum loss");
  const auto& config_file =
      recovery.argument("--config", "Recover from the stopped node with this configuration file");
  auto& options = recovery.state<RecoveryOptions>();
  recovery.flag("--yes", options.is_confirmed,
                "Confirm the recovery; otherwise only describe its effects");
  recovery.flag("--accept-loss", options.accepts_loss,
                "Proceed although the journal or another replica is newer");
  recovery.runs(recover_here, config_file, options);
  add_backup_commands(meta);
  meta.footer(
      "Membership changes run one at a time. A change that would break the quorum is rejected.\n\n"
      "EXAMPLES\n"
      "    predastore meta ls\n"
      "    predastore meta add n4\n"
      "    predastore meta promote n4\n"
      "    predastore meta demote n2\n"
      "    predastore meta rm n2\n"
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
