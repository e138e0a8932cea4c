#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "model/ids.h"

namespace predastore::cluster {

// Selects the nodes to contact when the leader is unknown or does not respond.
// If every node tried all others, the load would grow with the square of the cluster's size.
class MetadataContacts {
 public:
  static constexpr std::size_t kNonVotersMax = 3;

  explicit MetadataContacts(std::function<std::vector<NodeId>()> voters)
      : voters_(std::move(voters)) {}

  // Returns the voters among `nodes`, followed by a few others in rotation, because the list of
  // voters may be outdated.
  std::vector<NodeId> select(const std::vector<NodeId>& nodes) {
    const std::vector<NodeId> voters = voters_();
    std::vector<NodeId> selected;
    std::vector<NodeId> others;
    for (const NodeId node : nodes)
      (std::ranges::count(voters, node) > 0 ? selected : others).push_back(node);
    for (std::size_t i = 0; i < std::min(others.size(), kNonVotersMax); ++i)
      selected.push_back(others[turn_++ % others.size()]);
    return selected;
  }

 private:
  std::function<std::vector<NodeId>()> voters_;
  std::size_t turn_ = 0;
};

}  // namespace predastore::cluster
