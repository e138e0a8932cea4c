#pragma once

#include "cluster/health/peers.h"
#include "cluster/members/member_replica.h"
#include "cluster/members/vote_plan.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"

namespace predastore::cluster {

// Hands votes for the metadata on when nodes come and go, so that as many replicas vote as the
// cluster was given, at least three of three nodes, and by default five of six. The number is a
// setting of the metadata (kVoterCount), which an operator's changes of voters change. By the
// leader, one step at a time; what is refused because a majority would be at stake is tried again.
// Used on one loop.
class Votes final : public PeriodicTask {
 public:
  // All outlive this.
  Votes(Environment env, meta::MetaService& meta, MemberReplica& members, Peers& peers);

  bool is_enabled() const override { return members_.leads(); }

 private:
  Task<Result<void>> run_once() override;
  Task<Result<std::size_t>> wanted(std::size_t voters, bool is_large, Instant deadline);
  Task<void> ask_nodes(std::vector<VoteNode>* nodes, Instant deadline);

  Environment env_;
  meta::MetaService& meta_;
  MemberReplica& members_;
  Peers& peers_;
};

}  // namespace predastore::cluster
