#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "cluster/local_node.h"
#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/topology_service.h"
#include "net/transport.h"

namespace predastore::cluster {

// The nodes of the cluster as the metadata name them, kept up to date: the configuration's list is
// what a node begins with. Tells the transport where nodes listen, and who is not let in any more.
// A node that nobody reaches, because its host came back with another address, tells the cluster
// the address of its own configuration. Used on one loop.
class Registry final : public PeriodicTask {
 public:
  using Refuse = std::function<void(std::set<NodeId>)>;

  // All outlive this. `refuse` may be empty. `was_reached`: another node has called this one.
  Registry(Environment env, const LocalNode& local, net::Transport& transport,
           meta::TopologyService& topology, Refuse refuse, std::function<bool()> was_reached);

  // Called once, when this node has been removed from the cluster. Before run().
  void when_removed(std::function<void()> removed) { removed_ = std::move(removed); }

  // Those that have not departed, this one included.
  const std::vector<NodeRecord>& nodes() const { return nodes_; }
  std::vector<NodeId> voters() const;
  const std::set<NodeId>& draining() const { return draining_; }
  // False while nodes() still comes from the configuration.
  bool was_read() const { return was_read_; }
  // False for a node that no ring names, of those that are kept: it has not joined yet, or is a
  // spare one.
  bool may_hold_data(NodeId node) const { return !named_ || named_->contains(node); }

 private:
  Task<Result<void>> run_once() override;
  // `topology` is the caller's, which waits for this.
  Task<void> tell_own_address(const meta::Topology* topology);
  Task<void> look_at_rings(const meta::Topology* topology);

  Environment env_;
  NodeId self_;
  net::Transport& transport_;
  meta::TopologyService& topology_;
  Refuse refuse_;
  std::function<bool()> was_reached_;
  std::function<void()> removed_;
  std::set<NodeId> departed_;  // as of the last look
  bool was_read_ = false;
  Instant began_at_;
  NodeRecord own_;  // as the configuration has it
  std::vector<NodeRecord> nodes_;
  std::set<NodeId> draining_;
  std::map<RingEpoch, std::set<NodeId>> rings_;  // that are kept; a ring of an epoch never changes
  std::optional<std::set<NodeId>> named_;        // by any of them; none as long as one is not known
};

}  // namespace predastore::cluster
