#include "journal/departure.h"

#include <algorithm>
#include <utility>

namespace predastore::journal {
namespace {

constexpr Duration kDeparturePoll = 10ms;
constexpr Duration kDepartureRetries = 1s;  // for a leadership transfer or a transient error
constexpr Duration kDepartureSurveyTimeout = 500ms;

}  // namespace

Task<Result<void>> Departure::complete(std::vector<NodeId> others, Instant deadline) {
  // No journal is written while the node waits for an upgrade.
  if (std::max(parts_.state.feature_level(), parts_.meta.known_level()) < kLowestServedLevel) {
    needs_flush_ = false;
    co_return Result<void>{};
  }
  const Instant retry_until = std::min(deadline, clock_.now() + kDepartureRetries);
  const Request request{.flush = true};
  Result<void> flushed = co_await call_leader(request, deadline);
  while (!flushed && clock_.now() < retry_until) {
    co_await sleep_for(clock_, 5 * kDeparturePoll);
    flushed = co_await call_leader(request, deadline);
  }
  if (flushed) {
    const Instant until = std::min(deadline, clock_.now() + kDepartureSurveyTimeout);
    const auto responses = co_await parts_.client.survey(others, until);
    const auto is_absent = [&responses](NodeId node) { return !responses.at(node).has_value(); };
    // The others accepted writes during the waits for an absent node, and this stop may end their
    // quorum.
    if (std::erase_if(others, is_absent) > 0) (void)co_await call_leader(request, deadline);
  }
  needs_flush_ = false;
  if (flushed) co_await wait_for_others(std::move(others), deadline);
  co_return flushed;
}

// Nodes that stop together need each other's votes and drives for their last writes.
Task<void> Departure::wait_for_others(std::vector<NodeId> others, Instant deadline) {
  while (!others.empty() && clock_.now() < deadline) {
    const Instant until = std::min(deadline, clock_.now() + kDepartureSurveyTimeout);
    const auto responses = co_await parts_.client.survey(others, until);
    others.clear();
    for (const auto& [node, response] : responses) {
      if (response && response->needs_flush.value_or(false)) others.push_back(node);
    }
    if (!others.empty()) co_await sleep_for(clock_, kDeparturePoll);
  }
}

Task<Result<void>> Departure::check_released(DriveAddress drive, Instant deadline) {
  const Request request{.drive = drive.drive, .leaving_node = drive.node.value()};
  Result<void> released = co_await call_leader(request, deadline);
  if (released || released.error().code == ErrorCode::Conflict) co_return released;
  co_return make_error(ErrorCode::Unavailable,
                       "failed to check the metadata journal: " + released.error().to_string());
}

Task<Result<void>> Departure::call_leader(Request request, Instant deadline) {
  if (leads()) co_return co_await serve(std::move(request), deadline);
  const std::optional<NodeId> leader = parts_.replica.status().leader;
  if (!leader || leader == parts_.self)
    co_return make_error(ErrorCode::Unavailable, "the metadata has no leader");
  PREDA_CO_CHECK(co_await parts_.client.call(*leader, rpc::MessageType::journal_health,
                                             std::move(request), deadline));
  co_return Result<void>{};
}

Task<Result<void>> Departure::serve(Request request, Instant deadline) {
  // A new leader may not have applied all committed entries yet.
  const Instant until = std::min(deadline, clock_.now() + kDepartureRetries);
  PREDA_CO_CHECK(co_await parts_.replica.read_barrier(until));
  if (!request.leaving_node) co_return co_await flush(deadline);
  const DriveAddress drive{NodeId{*request.leaving_node}, request.drive};
  co_return parts_.checkpointer.check_released(drive);
}

Task<Result<void>> Departure::flush(Instant deadline) {
  const Instant retry_until = clock_.now() + kDepartureRetries;
  const std::uint64_t index = parts_.state.applied_index();
  parts_.appender.flush_through(index);
  while (leads() && !parts_.appender.is_stopping()) {
    const std::shared_ptr<Tenure> tenure = parts_.appender.tenure();
    if (tenure && tenure->is_restorable && tenure->index >= index) co_return Result<void>{};
    std::optional<Error> obstacle = parts_.appender.failure();
    if (!obstacle && tenure && !tenure->is_restorable) obstacle = tenure->checkpoint_error;
    if (obstacle && clock_.now() >= retry_until) co_return *obstacle;
    if (clock_.now() >= deadline)
      co_return make_error(ErrorCode::TimedOut, "a segment or checkpoint is still being written");
    co_await sleep_for(clock_, kDeparturePoll);
  }
  co_return make_error(ErrorCode::NotLeader, "this node no longer writes the journal");
}

}  // namespace predastore::journal
