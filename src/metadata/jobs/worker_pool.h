#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>

#include "env/sync.h"
#include "model/ids.h"

namespace predastore::jobs {

// Assigns the work of a job to the least busy nodes, in order of arrival. Used on one loop.
class WorkerPool {
 public:
  struct Options {
    std::function<std::size_t(NodeId)> slots_of;
    // A node that fails immediately always has free slots, and would otherwise attract most work.
    Duration failure_pause;
    bool waits_if_all_failed = false;  // otherwise the pause is ignored then
  };
  // The callbacks run while the request is first in the queue. Their error ends the wait.
  struct Request {
    std::span<const NodeId> preferred{};  // used while one of them has a free slot
    std::optional<NodeId> required{};
    const bool* is_cancelled = nullptr;
    std::function<Task<Result<void>>()> prepare{};  // once, for example to wait for a rate limit
    std::function<Task<Result<void>>()> poll{};     // before each search for a slot
    std::function<bool(NodeId)> avoids{};
  };

  WorkerPool(Clock& clock, Options options)
      : clock_(clock), options_(std::move(options)), queue_(clock, 1), released_(clock) {}

  void set_nodes(std::set<NodeId> up) { up_ = std::move(up); }
  std::set<NodeId> usable_nodes() const;
  std::size_t busy_node_count() const { return busy_.size(); }

  // Waits for a slot, which the caller must release.
  Task<Result<NodeId>> reserve(const Request& request);
  void release(NodeId node, bool has_failed);

 private:
  bool is_paused(NodeId node) const;
  std::optional<NodeId> choose(const Request& request) const;

  Clock& clock_;
  Options options_;
  std::set<NodeId> up_;
  std::map<NodeId, Instant> paused_until_;
  std::map<NodeId, std::size_t> busy_;  // reserved slots; none is 0
  NodeId last_reserved_;
  Semaphore queue_;
  Signal released_;
};

}  // namespace predastore::jobs
