#include "cluster/members/vote_plan.h"

#include <algorithm>
#include <utility>

namespace predastore::cluster {
namespace {

using Kind = raft::MemberChange::Kind;

bool is_leaving(const VoteNode& node) { return node.is_draining || node.has_departed; }
bool stays_as_voter(const VoteNode& node) { return node.votes && !is_leaving(node); }
bool may_be_voter(const VoteNode& node) {
  return node.is_up && !node.votes && !is_leaving(node) && !node.is_replaced;
}

// Where the fewest of a zone vote.
const VoteNode* next_voter(const std::vector<VoteNode>& nodes, bool has_replica) {
  const auto rank = [&nodes](const VoteNode& node) {
    const auto in_zone = std::ranges::count_if(nodes, [&node](const VoteNode& other) {
      return stays_as_voter(other) && other.zone == node.zone;
    });
    return std::pair{in_zone, node.node};
  };
  const VoteNode* best = nullptr;
  for (const VoteNode& node : nodes) {
    if (!may_be_voter(node) || node.has_replica != has_replica) continue;
    if (best == nullptr || rank(node) < rank(*best)) best = &node;
  }
  return best;
}

}  // namespace

std::size_t staying_voters(const std::vector<VoteNode>& nodes) {
  return static_cast<std::size_t>(std::ranges::count_if(nodes, stays_as_voter));
}

std::optional<VoteStep> next_vote_step(const std::vector<VoteNode>& nodes, std::size_t wanted) {
  const std::size_t staying = staying_voters(nodes);
  const auto more = static_cast<std::size_t>(std::ranges::count_if(nodes, may_be_voter));
  std::size_t target = std::min(wanted, staying + more);
  const std::size_t copies = staying == 1 ? target : 0;
  if (target < wanted && target % 2 == 0 && target > 0) --target;
  const auto learners = static_cast<std::size_t>(std::ranges::count_if(
      nodes, [](const VoteNode& node) { return may_be_voter(node) && node.has_replica; }));
  if (staying < target || staying + learners < copies) {
    // First all learn, so that an even number of voters does not last.
    const bool is_to_learn = staying + learners < std::max(target, copies);
    const VoteNode* next = next_voter(nodes, !is_to_learn);
    return VoteStep{is_to_learn ? Kind::add_learner : Kind::promote, next->node};
  }
  for (const VoteNode& node : nodes) {
    if (node.has_departed && node.has_replica) return VoteStep{Kind::remove, node.node};
  }
  if (staying < wanted) return std::nullopt;
  for (const VoteNode& node : nodes) {
    if (node.is_draining && node.votes) return VoteStep{Kind::demote, node.node};
  }
  return std::nullopt;
}

}  // namespace predastore::cluster
