#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "raft/snapshot_messages.h"
#include "raft/voter.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

// A state that comes from another replica in place of a trimmed log or a damaged state. A log that
// contains the entry of the snapshot stays as it is.
//
// Order of writes: the files of the snapshot, all of them durable; what is about to be done
// (`installing`); the state, by one rename; the term and the log, durable up to where the state is;
// and then `installing` goes. A crash before the rename leaves the old state and the old log; after
// it open_replica() makes the log follow. Term, vote and id stay what they are.
namespace predastore::raft {
namespace {

constexpr Duration kFetchAgainAfter = 1s;

bool is_interruption(ErrorCode code) {
  return code == ErrorCode::Unavailable || code == ErrorCode::TimedOut ||
         code == ErrorCode::Cancelled || code == ErrorCode::NotFound;
}

std::set<NodeId> other_nodes(const Configuration& configuration, NodeId self) {
  std::set<NodeId> nodes;
  for (const Member& member : configuration.members) {
    if (member.node != self) nodes.insert(member.node);
  }
  return nodes;
}

}  // namespace

Task<void> Voter::serve_snapshot(rpc::Call call) {
  if (is_stopping_ || !is_running_) co_return;
  ++calls_;
  co_await source_.serve(std::move(call));
  if (--calls_ == 0) idle_.notify_all();
}

std::optional<Snapshot> Voter::describe(StatePoint point) const {
  const TermLog& log = core_.log();
  if (point.index == 0 || point.index < log.base_index() || point.index > core_.commit_index())
    return std::nullopt;
  const StoredConfiguration& configuration = core_.configuration_at(point.index);
  if (configuration.configuration.members.empty()) return std::nullopt;
  return Snapshot{point.index, point.term, configuration};
}

// A new state must connect to the log. It must not be older than the one that it replaces either:
// a read that has passed its barrier would be stale.
std::uint64_t Voter::snapshot_index_min() const {
  return std::max(core_.log().base_index(), state_machine_.applied_index());
}

void Voter::start_fetch(std::uint64_t index_min) {
  if (is_fetching_ || !is_running_ || fetch_plan_.is_paused(env_.clock.now())) return;
  std::optional<NodeId> leader = core_.leader() ? node_of(*core_.leader()) : std::nullopt;
  if (leader == options_.self) leader.reset();
  const auto from =
      fetch_plan_.next_source(leader, other_nodes(core_.configuration(), options_.self));
  if (!from) return;
  is_fetching_ = true;
  tasks_.spawn(fetch_snapshot(*from, std::max(index_min, snapshot_index_min())));
}

bool Voter::contradicts_log(const Snapshot& snapshot) const {
  return snapshot.index <= core_.commit_index() &&
         core_.log().term_at(snapshot.index).value_or(snapshot.term) != snapshot.term;
}

// Only if a majority of the voters, without this one, has intact states that are at least as new.
// The log and the vote stay, so the replica continues like one with a damaged state.
Task<Result<void>> Voter::discard_state(SnapshotFetch::Shortage shortage, std::uint64_t index_min) {
  const Configuration& configuration = shortage.snapshot.configuration.configuration;
  std::size_t intact_count = 0;
  for (const Member& member : configuration.members) {
    if (!member.is_voter || member.node == options_.self || is_stopping_) continue;
    const auto offer = co_await fetch_.manifest(member.node, index_min);
    if (offer && !contradicts_log(offer->snapshot)) ++intact_count;
  }
  const bool is_led = core_.role() == ReplicaRole::follower && core_.leader().has_value();
  if (intact_count <= configuration.voter_count() / 2 || !is_led || is_sole_voter() || is_stopping_)
    co_return make_error(ErrorCode::Unavailable,
                         "the old state stays until a majority of the voters works without it");
  if (snapshot_index_min() > index_min)
    co_return make_error(ErrorCode::Unavailable, "the old state has advanced meanwhile");
  PREDA_CO_CHECK(co_await state_machine_.discard(shortage.bytes));
  telemetry::log_warn("deleted the metadata state to make space for a snapshot",
                      {{"node", telemetry::node_name(options_.self)}});
  lacks_fetch_space_ = false;
  check_state();
  co_return co_await source_.discard();  // it has hard links to the old files
}

Task<Result<FetchedSnapshot>> Voter::fetch_verified(NodeId from, std::uint64_t index_min) {
  Result<FetchedSnapshot> attempt = co_await fetch_.run(from, index_min);
  if (const auto shortage = fetch_.shortage()) {
    const Result<void> discarded = co_await discard_state(*shortage, index_min);
    if (!discarded)
      co_return make_error(ErrorCode::NoSpace,
                           attempt.error().detail + "; " + discarded.error().detail);
    attempt = co_await fetch_.run(from, index_min);
  }
  PREDA_CO_TRY(FetchedSnapshot fetched, std::move(attempt));
  if (contradicts_log(fetched.snapshot)) {
    fetch_plan_.back_off(env_.clock.now());
    co_return make_error(ErrorCode::Conflict, "the snapshot contradicts a committed entry");
  }
  const Result<void> verified = co_await state_machine_.verify_checkpoint(fetched.directory);
  if (verified) co_return fetched;
  const ErrorCode code = verified.error().code;
  if (code == ErrorCode::Corruption || code == ErrorCode::Io) {
    fetch_plan_.back_off(env_.clock.now());
    co_await fetch_.reject(from, fetched.id);
  }
  co_return verified.error();
}

Task<void> Voter::fetch_snapshot(NodeId from, std::uint64_t index_min) {
  if (std::exchange(is_first_fetch_, false)) {
    const std::optional<NodeId> previous = co_await fetch_.find_source(options_.self);
    from = previous.value_or(from);
  }
  const Instant started = env_.clock.now();
  if (!fetch_plan_.is_blocked()) {
    telemetry::log_info("started fetching a metadata snapshot",
                        {{"node", telemetry::node_name(options_.self)},
                         {"from", telemetry::node_name(from)},
                         {"index", index_min}});
  }
  const std::uint64_t bytes_before = fetch_.fetched_bytes();
  Result<FetchedSnapshot> fetched = co_await fetch_verified(from, index_min);
  if (is_stopping_) co_return;
  lacks_fetch_space_ = !fetched && fetched.error().code == ErrorCode::NoSpace;
  if (fetched.has_value()) {
    fetch_plan_.note_success();
    fetched_ = std::move(*fetched);
    apply_wanted_.notify_all();
    co_return;
  }
  const ErrorCode code = fetched.error().code;
  const bool has_progress = fetch_.fetched_bytes() > bytes_before;
  if (has_progress) fetch_plan_.note_progress(from, started, env_.clock.now());
  const bool is_awaited = fetch_plan_.awaits(from, env_.clock.now());
  if ((status().leader == from || is_awaited) && is_interruption(code)) {
    fetch_plan_.note_interruption(from, has_progress || is_awaited);
  } else {
    fetch_plan_.note_failure(from);
  }
  if (code == ErrorCode::NoSpace || code == ErrorCode::Io) {
    (void)co_await fetch_.discard();  // the log needs the space
    if (has_progress || (damage_ && lacks_fetch_space_)) fetch_plan_.back_off(env_.clock.now());
  }
  if (!fetch_plan_.is_blocked()) {
    telemetry::log_warn("failed to fetch a metadata snapshot; retrying later",
                        {{"node", telemetry::node_name(options_.self)},
                         {"from", telemetry::node_name(from)},
                         {"error", fetched.error().to_string()}});
  }
  const Instant again_at = env_.clock.now() + kFetchAgainAfter;
  while (!is_stopping_ && env_.clock.now() < again_at)
    (void)co_await stopping_.wait_until(again_at);
  is_fetching_ = false;
}

// In the applier's turn: nothing is applied meanwhile. What the core commits while the state is
// replaced is applied after it, and until then this replica could not lead.
Task<Result<void>> Voter::install_fetched() {
  const FetchedSnapshot fetched = *std::exchange(fetched_, std::nullopt);
  const Snapshot& snapshot = fetched.snapshot;
  const std::string path = installing_file_of(options_);
  const bool is_needed = damage_ ? snapshot.index >= snapshot_index_min()
                                 : snapshot.index > std::max(applied_, core_.commit_index());
  if (is_needed && core_.role() != ReplicaRole::leader) {
    Buffer bytes = Buffer::take(encode_snapshot(snapshot));
    core_.set_may_lead(false, env_.clock.now());
    if (damage_) {
      PREDA_CO_CHECK(co_await source_.discard());
    }
    PREDA_CO_CHECK(co_await write_file_durably(env_.files, path, std::move(bytes)));
    is_install_pending_ = true;
    PREDA_CO_CHECK(co_await state_machine_.install(fetched.directory));
    if (state_machine_.applied_index() != snapshot.index)
      co_return make_error(ErrorCode::Corruption, "the snapshot does not match its manifest");
    if (is_stopping_) co_return Result<void>{};
    PREDA_ASSERT(snapshot.index >= core_.log().base_index());
    if (damage_) fetch_plan_.back_off(env_.clock.now());
    damage_.reset();
    core_.set_damaged(false);
    set_applied(snapshot.index);
    give_up_proposals(0, snapshot.index);
    log_need_.set_leader_commit(std::nullopt);
    (void)core_.install(snapshot, env_.clock.now());
    core_.set_may_lead(true, env_.clock.now());
    telemetry::log_info("installed a metadata snapshot",
                        {{"node", telemetry::node_name(options_.self)}, {"index", snapshot.index}});
    pump();
    // Nothing can be applied before the log is durable up to here.
    while (!is_stopping_ && apply_target_ < snapshot.index) co_await apply_wanted_.wait();
    if (is_stopping_) co_return Result<void>{};
    PREDA_CO_CHECK(co_await end_install());
  }
  PREDA_CO_CHECK(co_await fetch_.discard());
  is_fetching_ = false;
  co_return Result<void>{};
}

Task<Result<void>> Voter::end_install() {
  PREDA_CO_CHECK(co_await env_.files.remove(installing_file_of(options_)));
  PREDA_CO_CHECK(co_await env_.files.sync_directory(options_.directory));
  is_install_pending_ = false;
  co_return Result<void>{};
}

void Voter::begin_log_need(const SnapshotManifest& manifest) {
  std::set<NodeId> nodes =
      other_nodes(manifest.snapshot.configuration.configuration, options_.self);
  nodes.merge(other_nodes(core_.configuration(), options_.self));
  fetch_plan_.note_offer(nodes);
  log_need_.begin(manifest.snapshot.index, std::move(nodes));
}

}  // namespace predastore::raft
