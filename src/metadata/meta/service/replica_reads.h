#pragma once

#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "rpc/rpc.h"

namespace predastore::meta {

// Spreads the queries of a node without a replica over the replicas in turn. Each replica passes
// its read barrier first, so the reads stay linearizable. A replica that fails gets no further
// query until it has responded to a background probe. Used on the loop of `env`.
class ReplicaReads final : public PeriodicTask {
 public:
  // The nodes to read from; none turns spreading off.
  using FindReplicas = std::function<Task<std::vector<NodeId>>(Instant deadline)>;

  // `client` outlives this. It may be null if `find_replicas` never names a node.
  ReplicaReads(Environment env, rpc::Client* client, FindReplicas find_replicas);

  // The serialised response. None: the caller must query the leader.
  Task<std::optional<Buffer>> query(Buffer request, Instant deadline);

 private:
  Task<Result<void>> run_once() override;
  std::optional<NodeId> next_replica();
  Task<void> probe(NodeId node);

  Environment env_;
  rpc::Client* client_;
  FindReplicas find_replicas_;
  std::vector<NodeId> replicas_;
  std::set<NodeId> failed_;
  std::size_t turn_ = 0;
};

}  // namespace predastore::meta
