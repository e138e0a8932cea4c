#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "cluster/local_node.h"
#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/settings_service.h"
#include "meta/topology_service.h"

namespace predastore::cluster {

class AddressBook;

// The nodes of the cluster as the metadata name them, kept up to date: the configuration's list is
// what a node begins with. Passes the stored addresses to the address book, and reports removed
// nodes. After this node has moved, it stores the addresses of its configuration. Used on one loop.
class Registry final : public PeriodicTask {
 public:
  using Refuse = std::function<void(std::set<NodeId>)>;

  // All outlive this. `refuse` may be empty. `was_reached`: another node has called this one.
  Registry(Environment env, const LocalNode& local, AddressBook& addresses,
           meta::TopologyService& topology, meta::SettingsService& settings, Refuse refuse,
           std::function<bool()> was_reached);

  // Called once, when this node has been removed from the cluster. Before run().
  void when_removed(std::function<void()> removed) { removed_ = std::move(removed); }

  // The members at the last stop, which the configuration need not name. Before run().
  void recall_members(std::vector<NodeId> members) { last_members_ = std::move(members); }

  bool is_removed() const { return is_removed_; }
  // `peer` rejects this node because it was removed, so the metadata may never be readable again.
  void note_rejection(NodeId peer);

  // Those that have not departed, this one included.
  const std::vector<NodeRecord>& nodes() const { return nodes_; }
  std::vector<NodeId> voters() const;
  const std::set<NodeId>& draining() const { return draining_; }
  // False while nodes() still comes from the configuration.
  bool was_read() const { return was_read_; }
  // Also true in a cluster that is being founded, which has only the configured nodes.
  bool has_all_nodes() const { return was_read_ || was_unfounded_; }
  // False for a node that no ring names, of those that are kept: it has not joined yet, or is a
  // spare one.
  bool may_hold_data(NodeId node) const { return !named_ || named_->contains(node); }
  // True for a node that has a join token, but no machine yet.
  bool has_unused_token(NodeId node) const { return unused_tokens_.contains(node); }
  // The pools in which those rings give the node a place. None while a ring is unknown.
  std::optional<std::set<Pool>> pools_of(NodeId node) const;

  const NodeRecord& own() const { return own_; }  // as configured
  // The stored record of this node, if the configuration has other addresses.
  std::optional<NodeRecord> outdated_record() const;
  // A peer has verified that the configured cluster address can replace `stored`.
  void confirm_move_from(std::string stored) { confirmed_from_ = std::move(stored); }

 private:
  Task<Result<void>> run_once() override;
  bool is_rejected_by_majority() const;
  void accept_removal();
  Task<void> tell_own_address();
  Task<void> find_unused_tokens();
  // `topology` is the caller's, which waits for this.
  Task<void> look_at_rings(const meta::Topology* topology);

  Environment env_;
  NodeId self_;
  AddressBook& addresses_;
  meta::TopologyService& topology_;
  meta::SettingsService& settings_;
  Refuse refuse_;
  std::function<bool()> was_reached_;
  std::function<void()> removed_;
  std::set<NodeId> departed_;  // as of the last look
  std::vector<NodeId> last_members_;
  std::set<NodeId> rejected_by_;  // since the last look that succeeded
  bool is_removed_ = false;
  bool was_read_ = false;
  bool was_unfounded_ = false;  // at the last look
  Instant began_at_;
  NodeRecord own_;  // as the configuration has it
  std::string confirmed_from_;
  std::vector<NodeRecord> nodes_;
  std::set<NodeId> draining_;
  std::set<NodeId> unused_tokens_;
  std::set<NodeId> joined_spares_;         // their tokens need no further query
  std::map<RingEpoch, RingRecord> rings_;  // that are kept; a ring of an epoch never changes
  // By any of them; none as long as one is not known.
  std::optional<std::map<NodeId, std::set<Pool>>> named_;
};

}  // namespace predastore::cluster
