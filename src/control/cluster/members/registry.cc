#include "cluster/members/registry.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cluster/addresses/address_book.h"
#include "cluster/identity/join_record.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::cluster {
namespace {

constexpr Duration kLookInterval = 1s;
constexpr Duration kLookTimeout = 5s;
constexpr Duration kUnreachedPatience = 5s;  // others look for a node that is back every second

void add_named_nodes(const RingRecord& ring, std::map<NodeId, std::set<Pool>>& named) {
  for (const RingSlot& slot : ring.slots) {
    std::set<Pool>& pools = named[slot.node];
    if (!slot.is_vacant) pools.insert(ring.pool);
  }
}

}  // namespace

Registry::Registry(Environment env, const LocalNode& local, AddressBook& addresses,
                   meta::TopologyService& topology, meta::SettingsService& settings, Refuse refuse,
                   std::function<bool()> was_reached)
    : PeriodicTask(env.clock,
                   {.name = "node-registry", .interval = kLookInterval, .runs_at_start = true}),
      env_(env),
      self_(local.node_id),
      addresses_(addresses),
      topology_(topology),
      settings_(settings),
      refuse_(std::move(refuse)),
      was_reached_(std::move(was_reached)),
      began_at_(env.clock.now()) {
  for (const NodeEntry& entry : local.nodes) {
    NodeRecord record = to_node_record(entry);
    if (record.node == self_) own_ = record;
    last_members_.push_back(record.node);
    telemetry::remember_node_name(record.node, record.name);
    nodes_.push_back(std::move(record));
  }
}

std::vector<NodeId> Registry::voters() const {
  std::vector<NodeId> voters;
  for (const NodeRecord& node : nodes_) {
    if (node.is_voter) voters.push_back(node.node);
  }
  return voters;
}

std::optional<std::set<Pool>> Registry::pools_of(NodeId node) const {
  if (!named_) return std::nullopt;
  return named_->contains(node) ? named_->at(node) : std::set<Pool>{};
}

Task<Result<void>> Registry::run_once() {
  const auto topology = co_await topology_.topology(env_.clock.now() + kLookTimeout);
  // A new cluster has no ring until it is founded, which is not a failure.
  was_unfounded_ = !topology && topology.error().code == ErrorCode::NotFound;
  if (was_unfounded_) co_return Result<void>{};
  if (!topology && is_rejected_by_majority()) accept_removal();
  if (!topology) co_return topology.error();
  if (is_stopping()) co_return Result<void>{};
  rejected_by_.clear();
  std::vector<NodeRecord> nodes;
  std::set<NodeId> departed;
  for (const NodeRecord& node : topology->nodes) {
    if (node.is_departed) {
      departed.insert(node.node);
      continue;
    }
    telemetry::remember_node_name(node.node, node.name);
    nodes.push_back(node);
  }
  nodes_ = std::move(nodes);
  last_members_.clear();
  for (const NodeRecord& node : nodes_) last_members_.push_back(node.node);
  addresses_.set_members(nodes_);
  draining_ = topology->draining;
  if (departed.erase(self_) > 0) accept_removal();
  // Others are refused with the second look, so that they can read the current list of nodes.
  std::set<NodeId> refused;
  std::ranges::set_intersection(departed, was_read_ ? departed_ : departed,
                                std::inserter(refused, refused.end()));
  if (refuse_) refuse_(std::move(refused));
  departed_ = std::move(departed);
  was_read_ = true;
  co_await tell_own_address();
  co_await look_at_rings(&*topology);
  co_await find_unused_tokens();
  co_return Result<void>{};
}

void Registry::note_rejection(NodeId peer) {
  if (rejected_by_.insert(peer).second && !is_removed_)
    telemetry::log_warn("a peer rejected this node as removed",
                        {{"peer", telemetry::node_name(peer)}});
}

// A minority may belong to a cluster that was recovered by mistake, and must not stop this one.
bool Registry::is_rejected_by_majority() const {
  int lead = 0;
  for (const NodeId node : last_members_) {
    if (node == self_ || has_unused_token(node)) continue;
    lead += rejected_by_.contains(node) ? 1 : -1;
  }
  return lead > 0;
}

void Registry::accept_removal() {
  is_removed_ = true;
  if (removed_) std::exchange(removed_, {})();
}

// A node whose token cannot be read counts as joined.
Task<void> Registry::find_unused_tokens() {
  const Instant deadline = env_.clock.now() + kLookTimeout;
  std::set<NodeId> unused;
  for (const NodeRecord& node : nodes_) {  // only this task changes them
    if (is_stopping() || node.node == self_ || node.is_voter || may_hold_data(node.node) ||
        joined_spares_.contains(node.node))
      continue;
    const std::string id = meta::settings::id_of(node.node);
    const auto token = co_await kJoinRecord.get(settings_, deadline, id);
    if (!token) continue;
    (*token && (*token)->machine.empty() ? unused : joined_spares_).insert(node.node);
  }
  unused_tokens_ = std::move(unused);
}

std::optional<NodeRecord> Registry::outdated_record() const {
  const auto known = std::ranges::find(nodes_, self_, &NodeRecord::node);
  if (known == nodes_.end() || own_.cluster_address.empty()) return std::nullopt;
  if (known->cluster_address == own_.cluster_address && known->s3_address == own_.s3_address &&
      known->admin_address == own_.admin_address)
    return std::nullopt;
  return *known;
}

// The configuration may be wrong, or belong to a clone, so a peer confirms the move. A node that no
// peer reaches needs no confirmation: it may have no peers, or only those of an older release.
Task<void> Registry::tell_own_address() {
  const std::optional<NodeRecord> known = outdated_record();
  if (!known) co_return;
  const bool is_confirmed = std::exchange(confirmed_from_, {}) == known->cluster_address;
  const bool is_unreached = !was_reached_() && env_.clock.now() - began_at_ >= kUnreachedPatience;
  if (!is_confirmed && !is_unreached) co_return;
  NodeRecord changed = *known;
  changed.cluster_address = own_.cluster_address;
  changed.s3_address = own_.s3_address;
  changed.admin_address = own_.admin_address;
  const auto told = co_await topology_.put_node(changed, env_.clock.now() + kLookTimeout);
  telemetry::log_info("announced the new address of this node",
                      {{"from", known->cluster_address},
                       {"to", own_.cluster_address},
                       {"error", told ? std::string{} : told.error().to_string()}});
}

// `topology` is the caller's, which waits for this.
Task<void> Registry::look_at_rings(const meta::Topology* topology) {
  std::erase_if(rings_, [topology](const auto& ring) {
    return !topology->layouts_by_epoch.contains(ring.first);
  });
  std::map<NodeId, std::set<Pool>> named;
  add_named_nodes(topology->ring, named);
  for (const RingRecord& ring : topology->pools.rings) add_named_nodes(ring, named);
  for (const auto& [epoch, count] : topology->layouts_by_epoch) {
    if (!rings_.contains(epoch)) {
      const auto ring = co_await topology_.ring(epoch, env_.clock.now() + kLookTimeout);
      if (!ring) {
        named_.reset();
        co_return;
      }
      rings_[epoch] = *ring;
    }
    add_named_nodes(rings_[epoch], named);
  }
  named_ = std::move(named);
}

}  // namespace predastore::cluster
