#pragma once

#include <vector>

#include "journal/writer/checkpointer.h"

namespace predastore::journal {

// What the journal needs before a node stops, or before a node or drive leaves the cluster. Any
// node can call it; the leader decides. Used on one loop.
class Departure {
 public:
  struct Parts {
    NodeId self;
    meta::MetaService& meta;
    const meta::StateMachine& state;
    raft::Replica& replica;
    FragmentClient& client;
    Appender& appender;
    Checkpointer& checkpointer;
  };
  Departure(Clock& clock, Parts parts) : clock_(clock), parts_(parts) {}

  // From now until its flush has ended, other nodes that stop wait for this one.
  void announce_stop() { needs_flush_ = true; }
  bool needs_flush() const { return needs_flush_; }
  // After the last response to a client. On success, the drives can restore every entry that was
  // committed before the call. Returns early without a quorum.
  Task<Result<void>> complete(std::vector<NodeId> others, Instant deadline);

  // Succeeds if a restore reads no file of the drive. Drive 0 stands for all drives of the node.
  // The error is a message for the operator.
  Task<Result<void>> check_released(DriveAddress drive, Instant deadline);

  // The leader's part of both.
  Task<Result<void>> serve(Request request, Instant deadline);

 private:
  Task<Result<void>> call_leader(Request request, Instant deadline);
  Task<Result<void>> flush(Instant deadline);
  Task<void> wait_for_others(std::vector<NodeId> others, Instant deadline);
  bool leads() const { return parts_.replica.status().role == raft::ReplicaRole::leader; }

  Clock& clock_;
  Parts parts_;
  bool needs_flush_ = false;
};

}  // namespace predastore::journal
