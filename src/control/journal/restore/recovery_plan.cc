#include "journal/restore/recovery_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/assert.h"
#include "journal/restore/restore_plan.h"
#include "raft/reaction.h"

namespace predastore::journal {
namespace {

using NodeList = std::vector<const NodeMetadata*>;

constexpr const char* kNoLoss = "nothing";
constexpr const char* kUnrecordedLoss =
    "changes that only lost or rolled-back replicas had, normally at most the last 15 seconds";

NodeList all_nodes(const Sources& sources) {
  NodeList nodes{&sources.local};
  for (const NodeMetadata& peer : sources.scan.peers) nodes.push_back(&peer);
  return nodes;
}

bool is_replaced(const Sources& sources, const ReplicaPosition& replica) {
  return std::ranges::any_of(all_nodes(sources), [&replica](const NodeMetadata* node) {
    return std::ranges::count(node->replaced_groups, replica.group) > 0;
  });
}

// The nodes with a replica that is not empty or replaced. The local node comes first.
NodeList replica_nodes(const Sources& sources) {
  NodeList nodes = all_nodes(sources);
  std::erase_if(nodes, [&sources](const NodeMetadata* node) {
    return !node->replica || node->replica->index == 0 || is_replaced(sources, *node->replica);
  });
  return nodes;
}

bool has_damaged_state(const NodeMetadata* node) {
  return node->replica && node->replica->state_damage;
}

// A replica with a damaged state votes and proves entries, but no recovery can start from it.
NodeList intact_nodes(const Sources& sources) {
  NodeList nodes = replica_nodes(sources);
  std::erase_if(nodes, has_damaged_state);
  return nodes;
}

// What the server of this node finds at its start.
raft::Finding local_finding(const Sources& sources) {
  const std::optional<ReplicaPosition>& own = sources.local.replica;
  if (own && own->finding != raft::Finding::none) return own->finding;
  if (!sources.local_damage.empty()) return raft::Finding::damaged_replica;
  if (!sources.start_obstacle.empty())
    return own ? raft::Finding::rolled_back : raft::Finding::missing;
  const bool is_damaged = sources.needs_failover || has_damaged_state(&sources.local);
  return is_damaged ? raft::Finding::damaged_state : raft::Finding::none;
}

raft::Sources local_means(const Sources& sources) {
  const std::optional<ReplicaPosition>& own = sources.local.replica;
  const bool has_peers = !sources.scan.peers.empty() || sources.scan.unreached;
  return {.quorum = has_peers ? raft::Quorum::unconfirmed : raft::Quorum::impossible,
          .has_intact_copy = sources.needs_failover && raft::may_vote(local_finding(sources)),
          .has_complete_log = own && own->has_complete_log};
}

std::string describe_replica(const NodeMetadata& node) {
  return fmt::format("the replica of node {}, up to {}", node.name,
                     describe_entry(node.replica->index, node.replica->time_ms));
}

std::string describe_journal(const PieceName& end) {
  return "the journal on the drives, up to " + describe_entry(end);
}

std::optional<PieceName> missing_from(const Sources& sources, const ReplicaPosition& replica) {
  return find_missing(sources.scan.catalog, replica.cutoff, replica.index);
}

// Whether it lacks an entry that is known to be committed.
bool is_behind(const Sources& sources, const ReplicaPosition& replica) {
  return missing_from(sources, replica) ||
         std::ranges::any_of(replica_nodes(sources), [&replica](const NodeMetadata* other) {
           return std::min(other->replica->applied_index, other->replica->index) > replica.index;
         });
}

// Raft's order of logs, except that a rollback can give an outdated log the highest term.
auto rank_of(const Sources& sources, const ReplicaPosition& replica) {
  const bool is_current = !is_behind(sources, replica);
  return std::tuple{is_current, is_current ? replica.term : 0, replica.index};
}

const NodeMetadata* find_newest(const Sources& sources) {
  const NodeList nodes = intact_nodes(sources);
  if (nodes.empty()) return nullptr;
  return std::ranges::max(
      nodes, {}, [&sources](const NodeMetadata* node) { return rank_of(sources, *node->replica); });
}

// The one with the newest replica: a node whose replica lags serves through the others.
const NodeMetadata* find_serving(const Sources& sources) {
  const auto index_of = [](const NodeMetadata& node) {
    return node.replica ? node.replica->index : 0;
  };
  const NodeMetadata* found = nullptr;
  for (const NodeMetadata& peer : sources.scan.peers) {
    if (peer.is_serving && (found == nullptr || index_of(peer) > index_of(*found))) found = &peer;
  }
  return found;
}

// Whether the voters would elect a leader that has every committed entry.
bool can_start(const Sources& sources, const ReplicaPosition& newest) {
  std::size_t present = 0;
  std::size_t behind = 0;
  for (const NodeMetadata* node : replica_nodes(sources)) {
    if (std::ranges::count(newest.voters, node->replica->id) == 0) continue;
    if (!raft::may_vote(node->replica->finding)) continue;
    if (has_damaged_state(node) && newest.voters.size() == 1) continue;  // it fetches no state
    ++present;
    ReplicaPosition replica = *node->replica;
    if (replica.state_damage && !replica.cutoff)
      replica.cutoff = newest.cutoff;  // it is unreadable
    if (is_behind(sources, replica)) ++behind;
  }
  const std::size_t majority = newest.voters.size() / 2 + 1;
  return present >= majority && behind < majority && sources.start_obstacle.empty() &&
         std::ranges::none_of(replica_nodes(sources), &NodeMetadata::is_blocked);
}

// Such a node may have a newer replica, or caches of the outdated metadata.
Result<void> check_peers_are_known(const Sources& sources) {
  std::vector<std::string> names;
  for (const NodeMetadata& peer : sources.scan.peers) {
    if (peer.has_metadata && !peer.replica) names.push_back(peer.name);
  }
  if (names.empty()) return {};
  return make_error(
      ErrorCode::Conflict,
      fmt::format("these nodes have not been restarted since they used the metadata, or run an "
                  "older release: {}. Restart them with this release, and repeat the command",
                  fmt::join(names, ", ")));
}

std::string describe_local(const Sources& sources) {
  if (!sources.local_damage.empty()) return "the metadata of this node is damaged";
  if (!sources.local.replica) return "this node has no metadata";
  if (is_replaced(sources, *sources.local.replica))
    return "a recovery has replaced the metadata of this node";
  if (sources.local.replica->finding == raft::Finding::diverged)
    return "the metadata of this node has diverged";
  if (has_damaged_state(&sources.local) || sources.needs_failover)
    return "the metadata of this node is damaged";
  if (sources.local.replica->finding != raft::Finding::none)
    return "the log of this node may have lost entries";
  if (is_behind(sources, *sources.local.replica))
    return "the metadata of this node was rolled back, or has missed changes";
  return "the metadata of this node is intact";
}

// Empty unless a replica lacks changes whose journal is on too few drives. If its machine has
// returned to a snapshot with its drives, they lack the shards of that time too.
std::string snapshot_warning(const Sources& sources) {
  const auto lacks_unreadable = [&sources](const NodeMetadata* node) {
    const auto missing = node->replica ? missing_from(sources, *node->replica) : std::nullopt;
    return missing && !sources.scan.catalog.pieces().at(*missing).is_readable();
  };
  if (std::ranges::none_of(replica_nodes(sources), lacks_unreadable)) return {};
  return ". If all machines were restored from snapshots, the newest metadata lists objects "
         "without data: follow \"Restore all machines\" in docs/guides/recovery.md instead";
}

Result<RecoveryPlan> plan_return(const Sources& sources, const NodeMetadata& serving,
                                 bool accepts_loss) {
  RecoveryPlan plan{RecoveryStep::start, "the other nodes serve requests", "the running cluster",
                    kNoLoss};
  const std::optional<ReplicaPosition>& own = sources.local.replica;
  const raft::Finding finding = local_finding(sources);
  raft::Sources means = local_means(sources);
  means.quorum = raft::Quorum::serving;
  means.accepts_loss = accepts_loss;
  means.has_unique_entries =
      own && serving.replica &&
      (own->group != serving.replica->group || own->applied_index > serving.replica->index);
  const raft::Reaction reaction = raft::react(finding, means);
  if (reaction == raft::Reaction::needs_operator)
    return make_error(
        ErrorCode::Conflict,
        fmt::format(
            "node {} serves requests with metadata that lacks changes of this node. To keep "
            "the running cluster's metadata, pass --accept-loss. To keep this node's, stop "
            "all other nodes and run `predastore meta recover --accept-loss` here{}",
            serving.name, snapshot_warning(sources)));
  if (accepts_loss) plan.loss = "any changes that only the replica of this node has";
  if (reaction == raft::Reaction::rejoin) {
    PREDA_ASSERT(accepts_loss || !means.has_unique_entries);
    plan.step = RecoveryStep::rejoin;
  } else if (reaction != raft::Reaction::serve) {
    plan.repair = raft::advice_for(finding, reaction);
  }
  // Indexes cannot show that a shorter log has diverged.
  if (own && plan.step == RecoveryStep::start)
    plan.finding += ". If this node has reported conflicting entries, add --accept-loss";
  return plan;
}

// A replica that was rolled back looks like one that lags. If it completes the quorum, an entry
// that it had committed together with an unreachable voter is lost.
Result<RecoveryPlan> plan_start(const Sources& sources, const NodeMetadata& newest,
                                bool accepts_loss) {
  RecoveryPlan plan{RecoveryStep::start, "a quorum of the voters is intact",
                    describe_replica(newest), kNoLoss};
  const raft::Finding finding = local_finding(sources);
  if (finding != raft::Finding::none) {
    raft::Sources means = local_means(sources);
    means.has_intact_peer = &newest != &sources.local;
    plan.finding = describe_local(sources);
    plan.repair = raft::advice_for(finding, raft::react(finding, means));
  } else if (std::ranges::any_of(replica_nodes(sources), has_damaged_state)) {
    plan.finding = "the metadata of another node is damaged";
    plan.repair = "The damaged replicas fetch the state from an intact one";
  }
  const auto& voters = newest.replica->voters;
  const auto present = std::ranges::count_if(replica_nodes(sources), [&](const NodeMetadata* node) {
    return std::ranges::count(voters, node->replica->id) > 0;
  });
  if (!sources.scan.unreached || present >= std::ssize(voters)) return plan;
  if (accepts_loss) return *sources.scan.unreached;
  plan.loss += ", unless this node was restored from a snapshot: then start the other nodes first";
  return plan;
}

Result<RecoveryPlan> plan_accepted_loss(const Sources& sources) {
  const NodeList nodes = intact_nodes(sources);
  if (nodes.empty() || nodes.front() != &sources.local)
    return make_error(
        ErrorCode::InvalidArgument,
        "--accept-loss continues with the replica of this node, but " + describe_local(sources));
  PREDA_CHECK(check_peers_are_known(sources));
  const std::string newer = find_newer(sources, *sources.local.replica);
  const ReplicaPosition& own = *sources.local.replica;
  return RecoveryPlan{RecoveryStep::recover, describe_local(sources),
                      newer.empty() ? describe_replica(sources.local) : newer,
                      "all changes after " + describe_entry(own.index, own.time_ms)};
}

// Adds the entries after `kept_index` that only damaged replicas have.
Result<RecoveryPlan> with_damaged_loss(const Sources& sources, RecoveryPlan plan,
                                       std::uint64_t kept_index, bool accepts_loss) {
  for (const NodeMetadata* node : replica_nodes(sources)) {
    if (!has_damaged_state(node) || node->replica->index <= kept_index) continue;
    if (node->replica->applied_index > kept_index && !accepts_loss)
      return make_error(
          ErrorCode::Conflict,
          fmt::format("{}, has later changes than every intact source, but is damaged. Start all "
                      "nodes. If the cluster stays unavailable, run `predastore recover "
                      "--accept-loss` on node {}, which continues with {}",
                      describe_replica(*node), plan.node.empty() ? node->name : plan.node,
                      plan.newest));
    plan.loss += "; and the later changes in " + describe_replica(*node) + ", which is damaged";
  }
  for (const NodeMetadata& peer : sources.scan.peers) {
    if (const std::uint64_t index = peer.failed_index.value_or(0); index > kept_index)
      plan.loss += fmt::format(
          "; and the changes up to entry {} in the unusable replica of node {}", index, peer.name);
  }
  return plan;
}

RecoveryPlan plan_from_replica(const Sources& sources, const NodeMetadata& newest) {
  PREDA_ASSERT(!has_damaged_state(&newest));
  RecoveryPlan plan{&newest == &sources.local ? RecoveryStep::recover : RecoveryStep::elsewhere,
                    describe_local(sources), describe_replica(newest), kUnrecordedLoss,
                    newest.name};
  plan.finding += sources.start_obstacle.empty()
                      ? ", and too few voters have the newest changes"
                      : ", but its server reports: " + sources.start_obstacle;
  // The missing drives may have both a newer copy and the end of the journal.
  if (!sources.start_obstacle.empty() && &newest == &sources.local)
    plan.loss =
        "any changes after " + describe_entry(newest.replica->index, newest.replica->time_ms);
  for (const NodeMetadata* node : intact_nodes(sources)) {
    if (node->replica->time_ms > newest.replica->time_ms)
      plan.loss += "; and the changes that have diverged in " + describe_replica(*node);
  }
  plan.loss += snapshot_warning(sources);
  return plan;
}

Result<RecoveryPlan> plan_from_journal(const Sources& sources, const NodeMetadata* newest,
                                       bool accepts_loss) {
  Result<RestorePlan> restore = plan_restore(sources.scan.catalog, {});
  const auto missing = newest ? missing_from(sources, *newest->replica) : std::nullopt;
  if (missing) restore = plan_restore(sources.scan.catalog, {.history = missing->history});
  const auto kept_index = [&] {
    const Cutoff& cutoff = newest->replica->cutoff;
    return cutoff && cutoff->history >= missing->history.value() ? cutoff->index
                                                                 : newest->replica->index;
  };
  if (missing && (!restore || restore->last_index <= kept_index()))
    return make_error(
        ErrorCode::Conflict,
        fmt::format("the drives prove changes up to {}, but cannot restore them: {}. To continue "
                    "with {}, run `predastore recover --accept-loss` on that node",
                    describe_entry(*missing),
                    restore ? std::string{"too few drives have them. "} + kFindDrives
                            : "`meta restore --from-drives` reports: " + restore.error().detail,
                    describe_replica(*newest)));
  if (!restore)
    return make_error(restore.error().code,
                      "no replica is left, and `predastore meta restore --from-drives` reports: " +
                          restore.error().detail);
  PREDA_CHECK(check_replaceable(sources, restore->last_index, false));
  RecoveryPlan plan{RecoveryStep::restore, describe_local(sources),
                    describe_journal(restore->chain.end()), kUnrecordedLoss};
  const auto unreadable = find_missing(sources.scan.catalog, {}, restore->last_index);
  if (unreadable) plan.loss = "the later changes, at least up to " + describe_entry(*unreadable);
  const std::optional<ReplicaPosition>& own = sources.local.replica;
  if (own && !own->tail.empty() && own->tail.front().index == restore->last_index + 1) {
    restore->last_index = own->tail.back().index;
    plan.newest += ", and the later entries in the log of this node";
  }
  return with_damaged_loss(sources, std::move(plan), restore->last_index, accepts_loss);
}

Error diverged_error(const NodeMetadata& node, const PieceName& missing, HistoryId newest) {
  // After a restore to an earlier time, the abandoned history has the highest index.
  const std::string later = newest <= missing.history
                                ? ""
                                : fmt::format(
                                      ". The cluster has since continued in a later history; for "
                                      "that one, pass --history {}",
                                      newest.value());
  return make_error(
      ErrorCode::Conflict,
      fmt::format("the metadata has diverged, and only one side can be kept. For {}, run "
                  "`predastore meta restore --from-drives --config FILE --history {}`. For {}, run "
                  "`predastore "
                  "recover --accept-loss` on that node{}",
                  describe_journal(missing), missing.history.value(), describe_replica(node),
                  later));
}

}  // namespace

Result<RecoveryPlan> plan_recovery(const Sources& sources, bool accepts_loss) {
  const std::optional<ReplicaPosition>& own = sources.local.replica;
  raft::Sources means = local_means(sources);
  means.accepts_loss = own && is_replaced(sources, *own);  // by the operator of that recovery
  if (means.accepts_loss && raft::react(raft::Finding::replaced, means) == raft::Reaction::rejoin)
    return RecoveryPlan{
        RecoveryStep::rejoin, describe_local(sources), "the recovered metadata",
        "nothing that the recovery has kept; do not proceed if you want to undo it"};
  if (const NodeMetadata* serving = find_serving(sources))
    return plan_return(sources, *serving, accepts_loss);

  const raft::Finding finding = local_finding(sources);
  if (const auto reaction = raft::react(finding, means);
      reaction == raft::Reaction::replay_log && !is_behind(sources, *own))
    return RecoveryPlan{.finding = describe_local(sources),
                        .newest = "the log of this node",
                        .loss = kNoLoss,
                        .repair = std::string{raft::advice_for(finding, reaction)}};
  if (finding == raft::Finding::diverged && !accepts_loss)
    return make_error(ErrorCode::Conflict,
                      "the metadata of this node has diverged, and no other node serves requests. "
                      "Start the other nodes, and repeat the command. To keep this node's "
                      "metadata instead, run `predastore meta recover --accept-loss`");
  const NodeMetadata* newest = find_newest(sources);
  const bool is_current = newest != nullptr && !is_behind(sources, *newest->replica);
  if (is_current && can_start(sources, *newest->replica))
    return plan_start(sources, *newest, accepts_loss);
  if (sources.scan.unreached) return *sources.scan.unreached;
  if (accepts_loss && !has_damaged_state(&sources.local)) return plan_accepted_loss(sources);
  PREDA_CHECK(check_peers_are_known(sources));
  if (newest == nullptr || missing_from(sources, *newest->replica))
    return plan_from_journal(sources, newest, accepts_loss);
  return with_damaged_loss(sources, plan_from_replica(sources, *newest), newest->replica->index,
                           accepts_loss);
}

std::string find_newer(const Sources& sources, const ReplicaPosition& replica) {
  std::vector<std::string> newer;
  if (const auto missing = missing_from(sources, replica))
    newer.push_back(describe_journal(*missing));
  const NodeMetadata* newest = find_newest(sources);
  if (newest != nullptr && rank_of(sources, *newest->replica) > rank_of(sources, replica))
    newer.push_back(describe_replica(*newest));
  for (const NodeMetadata* node : replica_nodes(sources)) {
    if (has_damaged_state(node) &&
        std::min(node->replica->applied_index, node->replica->index) > replica.index)
      newer.push_back(describe_replica(*node) + ", which is damaged");
  }
  return fmt::to_string(fmt::join(newer, ", and "));
}

Result<void> check_replaceable(const Sources& sources, std::uint64_t last_index,
                               bool is_history_chosen) {
  if (const NodeMetadata* serving = find_serving(sources))
    return make_error(ErrorCode::Conflict,
                      fmt::format("node {} has a metadata replica or reaches one, and serves "
                                  "requests. Just start this node: it fetches the metadata",
                                  serving->name));
  PREDA_CHECK(check_peers_are_known(sources));
  if (is_history_chosen) return {};
  for (const NodeMetadata* node : intact_nodes(sources)) {
    const ReplicaPosition& replica = *node->replica;
    const std::optional<PieceName> missing = missing_from(sources, replica);
    const bool has_run_since = missing && missing->time_ms != 0 &&
                               (std::cmp_greater(replica.time_ms, missing->time_ms) ||
                                missing->history != sources.scan.catalog.newest_history());
    if (has_run_since)
      return diverged_error(*node, *missing, sources.scan.catalog.newest_history());
    if (missing && replica.index < last_index) continue;
    const std::string subject = node == &sources.local
                                    ? "a replica already exists"
                                    : fmt::format("node {} has a metadata replica", node->name);
    return make_error(
        ErrorCode::Conflict,
        subject +
            " that is not older than the result of this restore. `predastore recover` "
            "shows how to use it. To replace it anyway, pass --history ID");
  }
  return {};
}

std::vector<std::uint64_t> groups_of(const Sources& sources) {
  std::vector<std::uint64_t> groups;
  for (const NodeMetadata* node : all_nodes(sources)) {
    if (node->replica) groups.push_back(node->replica->group);
  }
  return groups;
}

meta::JournalCutoff cutoff_for_recovery(const Sources& sources, WallTime now, bool accepts_loss) {
  const ReplicaPosition own = sources.local.replica.value_or(ReplicaPosition{});
  meta::JournalCutoff cutoff{last_history(sources.scan.catalog, now), own.index, own.time_ms,
                             accepts_loss};
  // `cluster set --sweep on` must still find what the previous recovery has left behind.
  if (accepts_loss && own.cutoff && !own.cutoff->is_loss_accepted) cutoff.index = 0;
  if (accepts_loss || missing_from(sources, own)) return cutoff;
  // Any later entries were abandoned before, and must not prove a rollback again.
  for (const auto& [name, piece] : sources.scan.catalog.pieces()) {
    if (name.last > own.index)
      cutoff.time_ms = std::max(cutoff.time_ms, static_cast<std::int64_t>(name.time_ms));
  }
  return cutoff;
}

}  // namespace predastore::journal
