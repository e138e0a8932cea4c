#pragma once

#include <functional>
#include <map>
#include <set>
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

// One byte with the sender's highest level. Releases up to 0.7.0 send no body, and ignore it.
BufferChain ping_body(FeatureLevel known_level = kBuildFeatureLevel);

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
    std::function<FeatureLevel()> cluster_level{};  // as far as this node knows. May be empty.
  };
  Peers(Environment env, rpc::Client& client, Self own)
      : env_(env), client_(client), self_(std::move(own)) {}

  const Self& self() const { return self_; }
  // Unavailable or TimedOut if the node is down, or if its build lacks the cluster's level.
  Task<Result<NodeStatus>> ping(NodeId node, Instant deadline);
  // Pings in parallel, and omits the nodes that fail.
  Task<NodeStatuses> ping_all(std::vector<NodeId> nodes, Instant deadline);
  // As ping_all(), but includes the nodes whose build lacks the cluster's level.
  Task<NodeStatuses> ping_any_build(std::vector<NodeId> nodes, Instant deadline);
  Task<void> answer(rpc::Call call);
  // Whether the node's last ping showed a build that is at least as new as this one.
  bool has_shown_this_build(NodeId node) const { return upgraded_.contains(node); }

 private:
  Task<Result<NodeStatus>> fetch_status(NodeId node, Instant deadline);
  Task<void> collect(NodeId node, Instant deadline, NodeStatuses* statuses);
  bool is_outdated(const NodeStatus& status) const;

  Environment env_;
  rpc::Client& client_;
  Self self_;
  std::set<NodeId> upgraded_;
};

}  // namespace predastore::cluster
