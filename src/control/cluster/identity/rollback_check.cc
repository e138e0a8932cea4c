#include "cluster/identity/rollback_check.h"

namespace predastore::cluster {

std::optional<std::uint64_t> RollbackCheck::sole_voter_index() const {
  if (!access_.sole_voter_index) return std::nullopt;
  return access_.sole_voter_index();
}

void RollbackCheck::observe(NodeId peer, std::uint64_t commit_index) {
  observed_.insert(peer);
  const std::optional<std::uint64_t> last_index = sole_voter_index();
  if (!last_index || commit_index == 0) return;
  if (commit_index > *last_index) {
    witness_ = peer;
  } else if (!registered_.contains(peer) && !access_.is_listed(peer)) {
    suspects_.insert(peer);
  }
}

Task<void> RollbackCheck::resolve() {
  while (!suspects_.empty() && !witness_) {
    const NodeId peer = *suspects_.begin();
    const Result<bool> was_registered = co_await access_.was_registered(peer);
    if (!was_registered) break;
    suspects_.erase(peer);
    if (*was_registered) {
      registered_.insert(peer);
    } else {
      witness_ = peer;
    }
  }
  if (witness_) co_await access_.retire_replica();
}

bool RollbackCheck::admits(NodeId peer) const {
  if (witness_) return false;
  if (observed_.contains(peer) && !suspects_.contains(peer)) return true;
  return !sole_voter_index() || access_.is_listed(peer);
}

}  // namespace predastore::cluster
