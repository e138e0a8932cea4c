#pragma once

#include "env/sync.h"
#include "meta/meta_service.h"
#include "node/members/member_replica.h"
#include "node/members/vote_plan.h"

namespace predastore::node {

// Hands votes for the metadata on when nodes come and go, so that as many replicas vote as the
// cluster was given, and three at least where there are three nodes. How many that are is a setting
// of the metadata (admin::kVoterCount), which an operator's changes of voters change. By the
// leader, one step at a time; what is refused because a majority would be at stake is tried again.
// Used on one loop.
class Votes {
 public:
  // All outlive this.
  Votes(Environment env, meta::MetaService& meta, MemberReplica& members, RemoteReplica::Ask ask);

  Task<void> run();  // until stop()
  void stop();

 private:
  Task<void> look();
  Task<std::size_t> wanted(std::size_t voters, Instant deadline);
  Task<void> ask_nodes(std::vector<VoteNode>* nodes, Instant deadline);
  Task<void> ask_one(VoteNode* node, Instant deadline);

  Environment env_;
  meta::MetaService& meta_;
  MemberReplica& members_;
  RemoteReplica::Ask ask_;
  bool is_stopping_ = false;
  Signal stopped_;
};

}  // namespace predastore::node
