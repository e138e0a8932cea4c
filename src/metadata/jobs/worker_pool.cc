#include "jobs/worker_pool.h"

#include <algorithm>
#include <tuple>

namespace predastore::jobs {

std::set<NodeId> WorkerPool::usable_nodes() const {
  std::set<NodeId> nodes = up_;
  std::erase_if(nodes, [this](NodeId node) { return is_paused(node); });
  return nodes.empty() && !options_.waits_if_all_failed ? up_ : nodes;
}

Task<Result<NodeId>> WorkerPool::reserve(const Request& request) {
  constexpr Duration kQueueRecheckInterval = 10s;
  constexpr Duration kSlotRecheckInterval = 250ms;
  const bool can_cancel = request.is_cancelled != nullptr;
  const auto is_wanted = [&] { return !can_cancel || !*request.is_cancelled; };
  while (is_wanted()) {
    const Instant recheck_at = can_cancel ? clock_.now() + kQueueRecheckInterval : kNever;
    const auto admitted = co_await queue_.acquire(1, recheck_at);
    if (!admitted) continue;
    const SemaphoreHold turn{queue_, 1};
    if (request.prepare) {
      PREDA_CO_CHECK(co_await request.prepare());
    }
    while (is_wanted()) {
      if (request.poll) {
        PREDA_CO_CHECK(co_await request.poll());
      }
      if (const std::optional<NodeId> node = choose(request)) {
        ++busy_[*node];
        last_reserved_ = *node;
        co_return *node;
      }
      (void)co_await released_.wait_until(clock_.now() + kSlotRecheckInterval);
    }
  }
  co_return make_error(ErrorCode::Cancelled, "the pass was cancelled");
}

void WorkerPool::release(NodeId node, bool has_failed) {
  if (--busy_.at(node) == 0) busy_.erase(node);
  if (has_failed) paused_until_[node] = clock_.now() + options_.failure_pause;
  released_.notify_all();
}

bool WorkerPool::is_paused(NodeId node) const {
  return paused_until_.contains(node) && clock_.now() < paused_until_.at(node);
}

// Equally busy nodes take turns.
std::optional<NodeId> WorkerPool::choose(const Request& request) const {
  if (request.required && is_paused(*request.required)) return std::nullopt;
  std::optional<NodeId> best;
  std::tuple<bool, std::size_t, bool> best_rank;
  for (const NodeId node : request.required ? std::set{*request.required} : usable_nodes()) {
    if (request.avoids && request.avoids(node)) continue;
    const std::size_t busy = busy_.contains(node) ? busy_.at(node) : 0;
    const std::tuple rank{std::ranges::count(request.preferred, node) == 0, busy,
                          node <= last_reserved_};
    if (busy >= options_.slots_of(node) || (best && rank >= best_rank)) continue;
    best = node;
    best_rank = rank;
  }
  return best;
}

}  // namespace predastore::jobs
