#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "base/result.h"
#include "env/task.h"
#include "model/ids.h"

namespace predastore::cluster {

// Detects that the only voter of a metadata group was restored, with its members file, to an
// earlier state. Nothing on its disks reveals that. But the only voter has every committed entry,
// and has registered every node that received one. A peer that contradicts either fact proves the
// rollback. Used on one loop.
class RollbackCheck {
 public:
  struct Access {
    // The last index of the local log if this node is the only voter. Empty: nothing is checked.
    std::function<std::optional<std::uint64_t>()> sole_voter_index{};
    std::function<bool(NodeId)> is_listed{};  // in the cached node list
    // Reads the current metadata. Removed nodes count.
    std::function<Task<Result<bool>>(NodeId)> was_registered{};
    // Prevents the next start from using the replica.
    std::function<Task<void>()> retire_replica{};
  };

  RollbackCheck() = default;
  explicit RollbackCheck(Access access) : access_(std::move(access)) {}

  // `commit_index` is zero if the peer has no replica of this node's group.
  void observe(NodeId peer, std::uint64_t commit_index);
  // Looks up the unlisted peers that have committed entries. After a rollback, retires the replica.
  Task<void> resolve();
  bool has_suspects() const { return !suspects_.empty(); }

  // The only voter serves an unlisted peer only after checking it. Otherwise the peer could act on
  // outdated metadata, for example by deleting shards.
  bool admits(NodeId peer) const;
  std::optional<NodeId> witness() const { return witness_; }  // the peer that proved a rollback

 private:
  std::optional<std::uint64_t> sole_voter_index() const;

  Access access_;
  std::set<NodeId> observed_;
  std::set<NodeId> suspects_;
  std::set<NodeId> registered_;
  std::optional<NodeId> witness_;
};

}  // namespace predastore::cluster
