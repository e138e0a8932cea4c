#pragma once

#include <optional>
#include <string>
#include <vector>

#include "raft/core/configuration.h"

namespace predastore::cluster {

// A node as the leader sees it, when it decides who votes for the metadata.
struct VoteNode {
  NodeId node;
  std::string zone;
  bool is_up = false;
  bool is_draining = false;
  bool has_departed = false;
  bool has_replica = false;
  bool votes = false;
  bool is_replaced = false;  // its replica was lost, and a new one takes the place
};
struct VoteStep {
  raft::MemberChange::Kind kind = raft::MemberChange::Kind::add_learner;
  NodeId node;
  friend bool operator==(const VoteStep&, const VoteStep&) = default;
};
inline constexpr std::size_t kVotersMin = 3;

// The next change towards `wanted` voters, none of which is leaving; none: there is nothing to do.
// A voter that is down keeps its vote, for it comes back. A draining one keeps it until another one
// has taken its place. With fewer nodes than wanted the number stays odd, since an even one
// survives no more failures. Beside a single voter a second node learns, so that there are two
// copies.
std::optional<VoteStep> next_vote_step(const std::vector<VoteNode>& nodes, std::size_t wanted);

// How many voters there are that stay.
std::size_t staying_voters(const std::vector<VoteNode>& nodes);

}  // namespace predastore::cluster
