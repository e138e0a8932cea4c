#pragma once

#include <optional>
#include <string>

#include "cluster/health/cluster_view.h"
#include "env/clock.h"
#include "env/task.h"
#include "meta/repair_service.h"

namespace predastore::cluster {

// Whether repair still has to restore a shard of this chunk on `node`. A chunk that is lost beyond
// its parity does not count: waiting for it would keep the node out of service permanently.
bool awaits_shard_on(const meta::RepairItem& item, NodeId node);

// Whether `self` takes the clients because no node is ready, as after a power cut. Only the first
// node by name does, which Kubernetes updates last. The others hold back restarts and evictions.
bool is_fallback_node(NodeId self, std::vector<NodeRecord> nodes, const NodeStatuses& responses);

// Checks whether a node has recovered everything that it missed while it was down, so that the next
// node of a rolling restart may stop. Used on the node's loop, one call at a time.
class CatchUp {
 public:
  CatchUp(Clock& clock, const ClusterView& view) : clock_(clock), node_(view.sources()) {}

  // The error describes what the node is waiting for.
  Task<Result<void>> check(Instant deadline);
  Task<bool> is_fallback();  // after check() has failed; see is_fallback_node()

 private:
  Task<Result<void>> check_uploads(Instant deadline);
  Task<Result<void>> check_repair_queue(Instant deadline);

  Clock& clock_;
  const ClusterView::Sources& node_;
  std::optional<Instant> connected_at_;
  int incomplete_rounds_ = 0;  // consecutive upload checks that some node did not respond to
  std::string scanned_to_;     // the scan of a long repair queue continues in the next call
};

}  // namespace predastore::cluster
