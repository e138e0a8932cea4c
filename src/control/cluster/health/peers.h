#pragma once

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "cluster/health/node_status.h"
#include "env/environment.h"
#include "model/layout.h"
#include "rpc/rpc.h"

namespace predastore::cluster {

using NodeStatuses = std::map<NodeId, NodeStatus>;

// Excludes departed nodes.
std::vector<NodeId> member_ids(const std::vector<NodeRecord>& nodes);

// Fetches the status of any node, including this one. Used on one loop.
class Peers {
 public:
  struct Self {
    NodeId id;
    std::function<NodeStatus()> status;
    std::function<bool()> is_leader;
    FeatureLevel known_level = kBuildFeatureLevel;
    // True makes nodes of earlier releases count this one as down. May be empty.
    std::function<bool()> awaits_upgrade{};
  };
  Peers(Environment env, rpc::Client& client, Self own)
      : env_(env), client_(client), self_(std::move(own)) {}

  const Self& self() const { return self_; }
  // Unavailable or TimedOut if the node is down.
  Task<Result<NodeStatus>> ping(NodeId node, Instant deadline);
  // Pings in parallel, and omits the nodes that do not respond.
  Task<NodeStatuses> ping_all(std::vector<NodeId> nodes, Instant deadline);
  Task<void> answer(rpc::Call call) const;

 private:
  Task<void> collect(NodeId node, Instant deadline, NodeStatuses* statuses);

  Environment env_;
  rpc::Client& client_;
  Self self_;
};

}  // namespace predastore::cluster
