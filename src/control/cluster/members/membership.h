#pragma once

#include <cstdint>
#include <vector>

#include "cluster/members/member_replica.h"
#include "meta/settings_service.h"

namespace predastore::cluster {

// The replicas of the metadata as their leader sees them.
struct MemberReport {
  std::uint64_t replica = 0;
  NodeId node;
  bool is_voter = false;
  bool is_leader = false;
  bool is_heard = false;
  bool needs_snapshot = false;
  std::uint64_t stored_index = 0;
};
struct GroupReport {
  std::uint64_t group = 0;
  std::uint64_t last_index = 0;
  std::vector<MemberReport> members;
};

enum class MemberVerb : std::uint8_t { add, promote, demote, remove, transfer };

// Who has replicas of the metadata, through whichever node leads. Each change is done and committed
// when it returns, or refused with the reason.
class Membership {
 public:
  explicit Membership(MemberReplica& replica) : replica_(replica) {}
  Task<Result<GroupReport>> group(Instant deadline);
  Task<Result<void>> change(MemberVerb verb, NodeId node, Instant deadline);
  // Like change(), and also makes the resulting number of voters the number that the leader keeps.
  Task<Result<void>> change_by_operator(Clock& clock, meta::SettingsService& meta, MemberVerb verb,
                                        NodeId node);

 private:
  MemberReplica& replica_;
};

}  // namespace predastore::cluster
