#include <utility>

#include "raft/snapshot_messages.h"
#include "raft/voter.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

// A state that comes from another replica in place of a log that is not there any more.
//
// Order of writes: the files of the snapshot, all of them durable; what is about to be done
// (`installing`); the state, by one rename; the term and the log, durable up to where the state is;
// and then `installing` goes. A crash before the rename leaves the old state and the old log; after
// it open_replica() makes the log follow. Term, vote and id stay what they are.
namespace predastore::raft {
namespace {

constexpr Duration kFetchAgainAfter = 1s;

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

Task<void> Voter::fetch_snapshot(NeededSnapshot needed) {
  const auto from = node_of(needed.from);
  Result<FetchedSnapshot> fetched = make_error(ErrorCode::Unavailable, "no node has the snapshot");
  if (from.has_value()) {
    telemetry::log_info("started fetching a metadata snapshot",
                        {{"node", telemetry::node_name(options_.self)},
                         {"from", telemetry::node_name(*from)},
                         {"index", needed.index}});
    fetched = co_await fetch_.run(*from, needed.index);
  }
  if (is_stopping_) co_return;
  if (fetched.has_value()) {
    fetched_ = std::move(*fetched);
    apply_wanted_.notify_all();
    co_return;
  }
  telemetry::log_warn(
      "failed to fetch a metadata snapshot; retrying later",
      {{"node", telemetry::node_name(options_.self)}, {"error", fetched.error().to_string()}});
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
  const bool is_needed = snapshot.index > applied_ && snapshot.index > core_.commit_index() &&
                         core_.role() != ReplicaRole::leader;
  if (is_needed) {
    Buffer bytes = Buffer::take(encode_snapshot(snapshot));
    core_.set_may_lead(false, env_.clock.now());
    PREDA_CO_CHECK(co_await write_file_durably(env_.files, path, std::move(bytes)));
    is_install_pending_ = true;
    PREDA_CO_CHECK(co_await state_machine_.install(fetched.directory));
    if (state_machine_.applied_index() != snapshot.index)
      co_return make_error(ErrorCode::Corruption, "the snapshot does not match its manifest");
    if (is_stopping_) co_return Result<void>{};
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
  std::set<NodeId> nodes;
  for (const Configuration& each :
       {manifest.snapshot.configuration.configuration, core_.configuration()})
    for (const Member& member : each.members)
      if (member.node != options_.self) nodes.insert(member.node);
  log_need_.begin(manifest.snapshot.index, std::move(nodes));
}

}  // namespace predastore::raft
