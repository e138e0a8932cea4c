#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>

#include "env/environment.h"
#include "env/sync.h"
#include "raft/replica.h"
#include "raft/snapshot_messages.h"
#include "rpc/rpc.h"

namespace predastore::raft {

// What a replica needs of the others' logs while it fetches a state, and after that until it has
// caught up. That may take longer than the log is kept, and then the fetch would begin again from
// nothing. So this asks every member to keep the log, while there is progress: any may lead then.
// On the loop of the voter that owns it.
class LogNeed {
 public:
  struct Progress {
    bool is_fetching = false;
    std::uint64_t fetched_bytes = 0;
    std::uint64_t durable_index = 0;  // of the own log
  };

  // All given by reference outlives this.
  LogNeed(Environment env, const ReplicaOptions& options, rpc::Client& client,
          std::function<Progress()> progress);

  // The log after `index`, of these nodes; in place of what was needed before.
  void begin(std::uint64_t index, std::set<NodeId> nodes);
  // By the last append; none: the state has changed since.
  void set_leader_commit(std::optional<std::uint64_t> index);

  Task<void> run();  // until stop()
  void stop();

 private:
  struct Need {
    std::uint64_t index = 0;
    std::set<NodeId> nodes;
    std::optional<std::uint64_t> leader_commit;
    std::uint64_t progress = 0;  // bytes fetched and entries stored
    Instant moved_at;
  };
  Task<void> ask_to_keep_log(NodeId node, SnapshotRequest request);

  Environment env_;
  const ReplicaOptions& options_;
  rpc::Client& client_;
  std::function<Progress()> progress_;
  std::optional<Need> need_;
  bool is_stopping_ = false;
  Signal begun_;
  TaskGroup tasks_;
};

}  // namespace predastore::raft
