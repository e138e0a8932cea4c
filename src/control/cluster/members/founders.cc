#include "cluster/members/founders.h"

#include <algorithm>

#include "raft/core/configuration.h"

namespace predastore::cluster {

void limit_founders(std::vector<NodeEntry>& nodes) {
  constexpr std::size_t kFoundersOfLargeCluster = 5;
  std::vector<NodeId> founders;
  for (const NodeEntry& node : nodes) {
    if (node.has_meta) founders.push_back(node.id);
  }
  if (founders.size() <= raft::kMembersMax) return;
  std::ranges::sort(founders);
  for (NodeEntry& node : nodes)
    node.has_meta = node.has_meta && node.id < founders[kFoundersOfLargeCluster];
}

bool is_sole_founder(const LocalNode& local) {
  return std::ranges::all_of(local.nodes, [&local](const NodeEntry& node) {
    return node.has_meta == (node.id == local.node_id);
  });
}

std::size_t count_voters(const raft::GroupStatus& group) {
  return static_cast<std::size_t>(std::ranges::count_if(
      group.members, [](const raft::MemberStatus& each) { return each.member.is_voter; }));
}

bool predates_growth(const raft::GroupStatus& local, GrowthMark mark) {
  const bool votes = std::ranges::any_of(local.members, [&local](const raft::MemberStatus& each) {
    return each.member.is_voter && each.member.id == local.self;
  });
  return votes && count_voters(local) == 1 && local.group == mark.group &&
         local.last_index < mark.index;
}

}  // namespace predastore::cluster
