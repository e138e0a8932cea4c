#pragma once

#include "meta/service/entry_time.h"
#include "meta/service/replicated_meta_service.h"

namespace predastore::meta {

// Supplies the time of log entries while this replica leads. Used on one loop.
class LeaderTime {
 public:
  // All outlive this.
  LeaderTime(Clock& clock, const MetaOptions& options, const StateMachine& state,
             const raft::Replica& replica)
      : clock_(clock), options_(options), state_(state), replica_(replica) {}

  // Lets a new leader compare clocks before its first entry.
  Task<void> wait();
  EntryTime now();
  // False if the clocks have gained or lost their agreement since the last applied entry.
  bool is_recorded() { return now().is_agreed == state_.is_time_agreed(); }

 private:
  TimeBasis basis() const;

  Clock& clock_;
  const MetaOptions& options_;
  const StateMachine& state_;
  const raft::Replica& replica_;
};

}  // namespace predastore::meta
