#include "journal/compare/rollback_guard.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "cluster/health/peers.h"
#include "meta/queries/own_nodes.h"
#include "meta/settings.h"
#include "raft/reaction.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::journal {
namespace {

constexpr Duration kAbsentNodeWait = 2s;
constexpr Duration kAbsentNodePoll = 100ms;
constexpr Duration kGuardTimeout = 5s;
constexpr Duration kComparisonInterval = 10min;
constexpr std::uint64_t kRecoverySearchEntries = 256;
constexpr meta::Setting<meta::JournalCutoff> kCutoff{meta::settings::kJournalCutoffName};

}  // namespace

RollbackGuard::RollbackGuard(Clock& clock, Parts parts)
    : PeriodicTask(clock, {"rollback-check", 1s}),
      node_clock_(clock),
      parts_(parts),
      gate_(parts.replica.gate()) {
  gate_.require_check([this] { wake(); });
}

void RollbackGuard::object(const std::string& objection) {
  // A majority has elected this leader, so no quorum has the missing entries.
  constexpr raft::Finding kFinding = raft::Finding::rolled_back;
  const raft::Reaction reaction = raft::react(kFinding, {.quorum = raft::Quorum::impossible});
  PREDA_ASSERT(reaction == raft::Reaction::needs_operator);
  if (gate_.objection().empty())
    telemetry::log_error("stopped serving because the metadata is outdated",
                         {{"reason", objection}, {"advice", raft::advice_for(kFinding, reaction)}});
  gate_.close(objection);
}

// A comparison fails while the leader changes, which is no fault of this task.
Task<Result<void>> RollbackGuard::run_once() {
  const std::uint64_t term = parts_.replica.status().term;
  const std::uint64_t survey_changes = parts_.survey.change_count();
  if (term == term_ && survey_changes == survey_changes_ && node_clock_.now() < repeat_at_)
    co_return Result<void>{};
  term_ = term;
  survey_changes_ = survey_changes;
  repeat_at_ = {};
  (void)co_await compare();
  co_return Result<void>{};
}

Task<Result<void>> RollbackGuard::compare() {
  PREDA_CO_CHECK(co_await parts_.replica.confirm_leadership(node_clock_.now() + kGuardTimeout));
  if (!parts_.state.is_initialised()) {  // a new cluster
    gate_.open();
    co_return Result<void>{};
  }
  if (!gate_.is_open()) co_await find_recovery();
  if (!wait_until_) wait_until_ = node_clock_.now() + kAbsentNodeWait;
  const std::vector<NodeRecord> members = co_await meta::nodes_known_to(parts_.state);
  if (members.empty()) co_return make_error(ErrorCode::Unavailable, "failed to read the nodes");
  const Evidence evidence = co_await collect(cluster::member_ids(members));
  // A leader has every entry that was committed before this call.
  PREDA_CO_CHECK(co_await parts_.replica.confirm_leadership(node_clock_.now() + kGuardTimeout));
  PREDA_CO_TRY(const Cutoff cutoff, co_await parts_.appender.current_cutoff());

  const bool is_complete = !evidence.has_absent_nodes && !evidence.has_absent_drives;
  const std::string objection = find_objection(evidence, cutoff);
  const bool was_closed = !gate_.objection().empty();
  if (!objection.empty()) object(objection);
  // The operator may have stopped the node that had the proof, in order to recover there.
  if (!objection.empty() || (was_closed && !is_complete)) {
    if (was_closed) repeat_at_ = node_clock_.now() + kGuardTimeout;
    co_return Result<void>{};
  }
  if (!gate_.is_open() && evidence.has_absent_nodes && node_clock_.now() < *wait_until_) {
    (void)co_await sleep_for(kAbsentNodePoll);
    wake();
    co_return Result<void>{};
  }
  gate_.open();

  repeat_at_ = node_clock_.now() + kGuardTimeout;  // if a write fails
  if (const Cutoff unstored = parts_.appender.unstored_cutoff()) {
    PREDA_CO_CHECK(co_await store(*unstored));
    parts_.appender.set_unstored_cutoff(std::nullopt);
  } else if (!cutoff && is_complete && parts_.state.feature_level() >= kLowestServedLevel) {
    const std::uint64_t newest = evidence.catalog.newest_history().value();
    constexpr auto kEverything = std::numeric_limits<std::int64_t>::max();
    const meta::JournalCutoff first{newest == 0 ? 0 : newest - 1, kEverything, kEverything, true};
    PREDA_CO_CHECK(co_await store(first));
  }
  PREDA_CO_CHECK(co_await check_branches(&evidence.catalog));
  if (!evidence.has_failed_listing) repeat_at_ = node_clock_.now() + kComparisonInterval;
  co_return Result<void>{};
}

// If the node stopped before it had stored the cutoff, other entries follow that of the recovery.
Task<void> RollbackGuard::find_recovery() {
  const auto mark =
      co_await meta::setting_known_to(parts_.state, meta::settings::kIsRecovered.name);
  const std::uint64_t last = parts_.state.applied_index();
  const std::uint64_t count = std::min(last, mark && !mark->empty() ? kRecoverySearchEntries : 1);
  for (std::uint64_t index = last; index > last - count; --index) {
    const auto entries = co_await parts_.replica.read_applied(index, 1);
    if (!entries) break;
    const auto found = meta::find_cutoff(entries->front().command);
    if (!found) continue;
    if (found->is_recovery) parts_.appender.set_unstored_cutoff(found->cutoff);
    break;
  }
}

Task<RollbackGuard::Evidence> RollbackGuard::collect(std::vector<NodeId> nodes) {
  if (std::ranges::count(nodes, parts_.self) == 0) nodes.push_back(parts_.self);
  Request request;
  if (!gate_.objection().empty()) request.objection = gate_.objection();
  const auto responses =
      co_await parts_.client.survey(nodes, node_clock_.now() + kAbsentNodeWait, request);
  Evidence evidence;
  std::vector<DriveAddress> drives;
  for (const auto& [node, response] : responses) {
    if (!response) {
      // This check also runs during an upgrade, beside releases without a journal.
      evidence.has_absent_nodes |= response.error().code != ErrorCode::Unsupported;
      continue;
    }
    evidence.has_absent_drives |= !response->failed_drives.empty();
    for (const DriveReport& drive : response->drives) drives.push_back({node, drive.id});
    if (response->group != parts_.replica.group_id()) {
      evidence.has_absent_nodes |= response->group.has_value();
      continue;
    }
    if (response->applied_index.value_or(0) <= evidence.newest_index) continue;
    evidence.newest_node = node;
    evidence.newest_index = *response->applied_index;
  }
  Listing listing = co_await parts_.client.list(drives, kGuardTimeout);
  evidence.catalog = std::move(listing.catalog);
  evidence.has_failed_listing = !listing.failures.empty();
  evidence.has_absent_drives |= evidence.has_failed_listing;
  co_return evidence;
}

std::string RollbackGuard::find_objection(const Evidence& evidence, const Cutoff& cutoff) const {
  const std::uint64_t index = parts_.state.applied_index();
  std::string proof;
  if (const std::optional<PieceName> missing = find_missing(evidence.catalog, cutoff, index))
    proof = "the journal on the drives has changes up to " + describe_entry(*missing);
  else if (evidence.newest_index > index)
    proof = fmt::format("node {} has changes up to entry {}",
                        telemetry::node_name(evidence.newest_node), evidence.newest_index);
  if (proof.empty()) return proof;
  return fmt::format(
      "the metadata was rolled back: {}, which the leader {} lacks. The cluster rejects requests "
      "and deletes nothing",
      proof, telemetry::node_name(parts_.self));
}

Task<Result<void>> RollbackGuard::check_branches(const Catalog* catalog) {
  PREDA_CO_TRY(const Cutoff cutoff, co_await parts_.appender.current_cutoff());
  const std::vector<PieceName> ends = find_branch_ends(*catalog, cutoff);
  for (const PieceName& end : ends) {
    const auto link = co_await parts_.appender.load_link(end.last);
    if (!link || *link == end.link) continue;
    telemetry::log_error("found a branch of the journal that the metadata lacks",
                         {{"history", end.history.value()}, {"end", describe_entry(end)}});
    // Order of writes: the cutoff comes last, because it hides the branch from the next comparison.
    const Instant deadline = node_clock_.now() + kGuardTimeout;
    meta::ClusterOptions options;
    options.is_sweep_off = true;
    PREDA_CO_CHECK(co_await parts_.meta.set_cluster_options(options, deadline));
    PREDA_CO_CHECK(co_await meta::settings::kIsRecovered.put(
        parts_.meta, meta::settings::kHasDiverged, deadline));
    // The branch may have deleted or moved shards, which the drive marks do not reveal.
    const meta::Setting<std::uint64_t> reconciles{meta::settings::kReconcileRequestName};
    const auto increment = [](std::optional<std::uint64_t> count) {
      return std::optional{count.value_or(0) + 1};
    };
    PREDA_CO_CHECK(co_await reconciles.update(parts_.meta, increment, deadline));
    const meta::JournalCutoff ended{catalog->newest_history().value(), 0, 0, true};
    PREDA_CO_CHECK(co_await store(ended));
    if (const auto tenure = parts_.appender.tenure()) tenure->is_over = true;
    co_return make_error(ErrorCode::Conflict, "the journal has diverged");
  }
  co_return Result<void>{};
}

Task<Result<void>> RollbackGuard::store(meta::JournalCutoff cutoff) {
  return kCutoff.put(parts_.meta, cutoff, node_clock_.now() + kGuardTimeout);
}

Task<Result<std::optional<PieceName>>> RollbackGuard::fetch_abandoned(Instant deadline) {
  PREDA_CO_TRY(const Cutoff cutoff, co_await kCutoff.get(parts_.meta, deadline));
  if (!cutoff) co_return std::optional<PieceName>{};
  PREDA_CO_TRY(const meta::Topology topology, co_await parts_.meta.topology(deadline));
  const Evidence evidence = co_await collect(cluster::member_ids(topology.nodes));
  co_return find_abandoned(evidence.catalog, *cutoff);
}

}  // namespace predastore::journal
