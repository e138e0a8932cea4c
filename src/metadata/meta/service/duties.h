#pragma once

#include <set>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/service/leader_time.h"
#include "meta/service/proposer.h"
#include "meta/service/replicated_meta_service.h"

namespace predastore::meta {

// What a replica does without being asked, see ReplicatedMetaService::run().
class Duties {
 public:
  Duties(Environment env, const MetaOptions& options, StateMachine& state, raft::Replica& replica,
         Client& client, Proposer& proposer, LeaderTime& time);

  Task<void> run();
  Task<void> stop();
  Task<Result<void>> initialise(Instant deadline);
  Task<Result<void>> tick(Instant deadline);

 private:
  Task<void> lead();  // initialise, write epochs, the record of who votes
  Task<void> record_voters();
  Task<void> count_use();  // of what was in the buckets before the feature level that counts it
  Task<void> flush();
  Task<void> keep_session();
  bool is_leader() const { return replica_.status().role == raft::ReplicaRole::leader; }

  Environment env_;
  const MetaOptions& options_;
  StateMachine& state_;
  raft::Replica& replica_;
  Client& client_;
  Proposer& proposer_;
  LeaderTime& time_;
  std::set<NodeId> recorded_voters_;  // by this node, since it leads
  bool is_running_ = false;
  StopSignal stop_;
  Signal ended_;
  TaskGroup tasks_;
};

}  // namespace predastore::meta
