#include "raft/log_need.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace predastore::raft {
namespace {

constexpr Duration kAskForLogEvery = 15s;  // a quarter of the time for which one answer holds
constexpr Duration kStandsStillAfter = std::chrono::minutes{10};

}  // namespace

LogNeed::LogNeed(Environment env, const ReplicaOptions& options, rpc::Client& client,
                 std::function<Progress()> progress)
    : env_(env),
      options_(options),
      client_(client),
      progress_(std::move(progress)),
      begun_(env.clock),
      tasks_(env.executor, env.clock) {}

void LogNeed::begin(std::uint64_t index, std::set<NodeId> nodes) {
  need_ = Need{index, std::move(nodes), {}, 0, env_.clock.now()};
  begun_.notify_all();
}

void LogNeed::set_leader_commit(std::optional<std::uint64_t> index) {
  if (need_.has_value()) need_->leader_commit = index;
}

void LogNeed::stop() {
  is_stopping_ = true;
  begun_.notify_all();
}

Task<void> LogNeed::run() {
  while (!is_stopping_) {
    if (!need_.has_value()) {
      co_await begun_.wait();
      continue;
    }
    Need& need = *need_;
    const Instant now = env_.clock.now();
    const Progress at = progress_();
    const std::uint64_t progress = at.fetched_bytes + at.durable_index;
    if (progress != need.progress) need.moved_at = now;
    need.progress = progress;
    const bool has_caught_up = !at.is_fetching && need.leader_commit.has_value() &&
                               at.durable_index >= *need.leader_commit;
    if (has_caught_up || now - need.moved_at > kStandsStillAfter) {
      need_.reset();
      continue;
    }
    SnapshotRequest request;
    request.group = options_.group;
    request.id = kKeepLog;
    request.index_min = std::max(need.index, at.durable_index);
    for (const NodeId node : need.nodes) tasks_.spawn(ask_to_keep_log(node, request));
    (void)co_await begun_.wait_until(now + kAskForLogEvery);
  }
  (void)co_await tasks_.join();
}

Task<void> LogNeed::ask_to_keep_log(NodeId node, SnapshotRequest request) {
  BufferChain body{Buffer::take(encode_snapshot_request(request))};
  const Instant deadline = env_.clock.now() + options_.election_timeout;
  (void)co_await client_.call(node, rpc::MessageType::snapshot, std::move(body), deadline);
}

}  // namespace predastore::raft
