#pragma once

#include <string>

#include "meta/queries/queries.h"
#include "meta/service/leader_client.h"
#include "meta/service/proposer.h"
#include "meta/service/replica_reads.h"
#include "meta/state/state_machine.h"

namespace predastore::meta {

// Linearizable reads: from the own state once it is known to be new enough, or at another replica
// when there is none here or it lags. Used on the loop of `env`.
class QueryClient {
 public:
  // All outlive this.
  QueryClient(Environment env, StateMachine& state, raft::Replica& replica, Proposer& proposer,
              ReplicaReads& replica_reads, ProposerOptions options);

  // Tried again until the deadline while there is no leader.
  Task<Result<void>> query_into(pb::Query query, Instant deadline, pb::QueryAnswer& answer);
  // The state of this replica has all that was committed before the call. An error: it may lack
  // something, and query_into() finds another one.
  Task<Result<void>> catch_up();
  // The answer to a serialised query, from the state of this replica once it has all that was
  // committed before. NotLeader, Unavailable, TimedOut: ask elsewhere.
  Task<Result<std::string>> query_here(std::string request, Instant deadline);

 private:
  bool leads() const { return replica_.status().role == raft::ReplicaRole::leader; }
  // `query` and `answer` are the caller's, which waits for these.
  Task<Result<void>> attempt(const pb::Query* query, Instant deadline, pb::QueryAnswer* answer);
  Task<Result<void>> catch_up_until(Instant deadline);
  Task<Result<void>> answer_here(const pb::Query* query, pb::QueryAnswer* answer);
  Task<Result<void>> ask_others(const pb::Query* query, Instant deadline, pb::QueryAnswer* answer);

  Environment env_;
  StateMachine& state_;
  raft::Replica& replica_;
  StopSignal& retries_;
  ProposerOptions options_;
  LeaderClient& leader_;
  ReplicaReads& replica_reads_;
  Instant local_again_at_{};
  std::optional<Instant> failing_since_;  // no query was answered since then
};

}  // namespace predastore::meta
