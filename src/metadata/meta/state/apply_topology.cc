#include <algorithm>
#include <map>

#include "base/reason.h"
#include "meta/state/storage_classes.h"
#include "meta/state/transaction.h"

namespace predastore::meta {
namespace {

constexpr std::size_t kNodesMax = 1024;
constexpr std::size_t kNameMaxBytes = 255;

Error refused(const char* why) { return make_error(ErrorCode::InvalidArgument, why); }

std::string scheme_text(const pb::SchemeCount& scheme) {
  return "RS(" + std::to_string(scheme.data_shards()) + "," +
         std::to_string(scheme.parity_shards()) + ")";
}

Result<void> check_ring(Transaction& txn, const RingRecord& record) {
  PREDA_CHECK(check_algorithm(record, feature_level_of(txn.system)));
  PREDA_TRY(const ring::Ring ring, ring::Ring::make(record));
  const std::vector<NodeRecord> nodes = txn.state.nodes();
  for (const RingSlot& slot : record.slots) {
    if (slot.weight == 0) continue;
    const bool is_known = std::ranges::any_of(
        nodes, [&](const NodeRecord& node) { return node.node == slot.node && !node.is_departed; });
    if (!is_known) return make_error(Reason::ring_node_unknown);
    if (is_closed(txn, slot.node)) return make_error(Reason::ring_node_draining);
  }
  if (has_pools(txn.system) || !record.pool.is_default()) return check_pool_ring(txn, record);
  // The state hash covers these messages, so they stay as older replicas have them.
  const auto count = ring.place_count();
  const std::string places = ring.is_by_drive() ? " drives" : " nodes";
  for (const pb::SchemeCount& scheme : txn.system.layout_counts().schemes()) {
    if (scheme.data_shards() + scheme.parity_shards() <= count) continue;
    return make_error(ErrorCode::Conflict, "there are chunks of " + scheme_text(scheme) +
                                               ", and the ring would have " +
                                               std::to_string(count) + places);
  }
  for (const StorageClass& each : load_storage_classes(txn.state)) {
    if (!each.rs || each.rs->width() <= count) continue;
    return make_error(ErrorCode::Conflict, "the storage class " + each.name + " needs " +
                                               std::to_string(each.rs->width()) + places +
                                               ", the ring would have " + std::to_string(count));
  }
  Cursor cursor{txn.state.view(), kBuckets, kEndOfFamily};
  for (cursor.seek({}); cursor.valid(); cursor.next()) {
    const auto bucket = txn.state.view().decode<pb::Bucket>(cursor.value());
    if (!bucket) break;
    if (bucket->data_shards() + bucket->parity_shards() > count)
      return make_error(ErrorCode::Conflict,
                        "the bucket " + bucket->name() + " needs " +
                            std::to_string(bucket->data_shards() + bucket->parity_shards()) +
                            places + ", the ring would have " + std::to_string(count));
  }
  return {};
}

}  // namespace

// ---- counts of layouts, by epoch and by scheme

void count_layout(Transaction& txn, const ChunkLayout& layout, bool is_added) {
  // A state of before there were counts has layouts that were never added.
  const auto change = [is_added](std::uint64_t count) {
    if (is_added) return count + 1;
    return count > 0 ? count - 1 : count;
  };
  pb::LayoutCounts* counts = txn.system.mutable_layout_counts();
  auto* by_epoch = counts->mutable_epochs();
  auto epoch = std::find_if(by_epoch->begin(), by_epoch->end(), [&](const pb::EpochCount& each) {
    return each.epoch() == layout.ring_epoch.value();
  });
  if (epoch == by_epoch->end()) {
    by_epoch->Add()->set_epoch(layout.ring_epoch.value());
    epoch = by_epoch->end() - 1;
  }
  epoch->set_count(change(epoch->count()));
  if (epoch->count() == 0) by_epoch->erase(epoch);
  const std::string pool = layout.pool.stored();
  auto* by_scheme = counts->mutable_schemes();
  auto scheme =
      std::find_if(by_scheme->begin(), by_scheme->end(), [&](const pb::SchemeCount& each) {
        return each.data_shards() == layout.rs.data_shards &&
               each.parity_shards() == layout.rs.parity_shards && each.pool() == pool;
      });
  if (scheme == by_scheme->end()) {
    pb::SchemeCount* added = by_scheme->Add();
    added->set_data_shards(layout.rs.data_shards);
    added->set_parity_shards(layout.rs.parity_shards);
    added->set_pool(pool);
    scheme = by_scheme->end() - 1;
  }
  scheme->set_count(change(scheme->count()));
  if (scheme->count() == 0) by_scheme->erase(scheme);
  count_shared_node(txn, layout, is_added);
}

// ---- nodes

Result<void> apply_put_node(Transaction& txn, pb::PutNode& command) {
  pb::Node node = command.node();
  if (node.node() == 0 || node.name().empty() || node.name().size() > kNameMaxBytes ||
      node.cluster_address().empty() || node.cluster_address().size() > kNameMaxBytes ||
      node.s3_address().size() > kNameMaxBytes || node.admin_address().size() > kNameMaxBytes)
    return make_error(Reason::node_incomplete);
  const std::vector<NodeRecord> nodes = txn.state.nodes();
  node.set_is_voter(false);
  for (const NodeRecord& other : nodes) {
    if (other.node.value() == node.node()) {
      if (other.is_departed) return make_error(Reason::node_id_retired);
      node.set_is_voter(other.is_voter);
    } else if (!other.is_departed && other.name == node.name()) {
      return make_error(Reason::node_name_taken);
    }
  }
  const auto others = std::ranges::count_if(nodes, [&node](const NodeRecord& other) {
    return !other.is_departed && other.node.value() != node.node();
  });
  const std::size_t counted =
      txn.has_reached(feature::kStrictRepair) ? static_cast<std::size_t>(others) : nodes.size();
  if (counted >= kNodesMax) return make_error(ErrorCode::Conflict, "too many nodes");
  node.set_is_departed(false);
  std::string key = keys::node(NodeId{node.node()});
  txn.state.view().put(kTopology, std::move(key), encode_record(std::move(node)));
  return {};
}

bool is_closed(const Transaction& txn, NodeId node) {
  return std::ranges::any_of(txn.system.closed_nodes(),
                             [node](std::uint64_t id) { return id == node.value(); });
}

// Draining closes a node: nothing is placed there from this entry on. Departing is for ever, and
// only for a node that the ring does not name any more.
Result<void> apply_set_node_state(Transaction& txn, pb::SetNodeState& command) {
  const NodeId id{command.node()};
  auto node = txn.state.view().get_record<pb::Node>(kTopology, keys::node(id));
  if (!node) return make_error(Reason::no_node);
  if (node->is_departed()) return make_error(Reason::node_removed);
  const auto state = static_cast<NodeState>(command.state());
  auto* closed = txn.system.mutable_closed_nodes();
  if (state == NodeState::active) {
    unsettle_ring(txn);
    if (txn.system.has_ring_settlement()) {
      auto* empty = txn.system.mutable_ring_settlement()->mutable_empty_nodes();
      empty->erase(std::remove(empty->begin(), empty->end(), id.value()), empty->end());
    }
    closed->erase(std::remove(closed->begin(), closed->end(), id.value()), closed->end());
    return {};
  }
  if (state != NodeState::draining && state != NodeState::departed)
    return refused("a state that no node has");
  const auto ring = txn.state.find_ring(RingEpoch{txn.system.ring_epoch()});
  const bool is_in_ring = ring && std::ranges::any_of(ring->slots, [id](const RingSlot& slot) {
                            return slot.node == id;
                          });
  if (state == NodeState::departed) {
    if (is_in_ring) return make_error(Reason::node_in_ring);
    node->set_is_departed(true);
    txn.state.view().put(kTopology, keys::node(id), encode_record(*std::move(node)));
  }
  if (!is_closed(txn, id)) txn.system.add_closed_nodes(id.value());
  return {};
}

// Nodes that are not registered (yet) are left out.
Result<void> apply_set_voters(Transaction& txn, pb::SetVoters& command) {
  for (const NodeRecord& record : txn.state.nodes()) {
    const bool votes =
        std::ranges::find(command.nodes(), record.node.value()) != command.nodes().end();
    if (votes == record.is_voter) continue;
    pb::Node node = to_message(record);
    node.set_is_voter(votes);
    txn.state.view().put(kTopology, keys::node(record.node), encode_record(std::move(node)));
  }
  return {};
}

// ---- rings

Result<void> replace_ring(Transaction& txn, RingEpoch from, const pb::Ring& message) {
  PREDA_TRY(RingRecord ring, from_message(message));
  if (from != current_epoch(txn.system, ring.pool)) return make_error(Reason::ring_epoch_changed);
  ring.epoch = next(RingEpoch{last_ring_epoch(txn.system)});
  PREDA_CHECK(check_ring(txn, ring));
  StateView& view = txn.state.view();
  if (ring.pool.is_default() || from != RingEpoch{}) {
    auto old = view.get_record<pb::Ring>(kTopology, keys::ring(from));
    if (!old) return make_error(ErrorCode::NotFound, "ring");
    old->set_superseded(txn.system.write_epoch());
    view.put(kTopology, keys::ring(from), encode_record(*std::move(old)));
  }
  // Nothing has to move because a pool without chunks changes.
  const bool is_settled = txn.system.ring_settlement().ring_epoch() == last_ring_epoch(txn.system);
  const auto& stored = txn.system.layout_counts().schemes();
  if (is_settled && !ring.pool.is_default() &&
      std::ranges::count(stored, ring.pool.stored(), &pb::SchemeCount::pool) == 0)
    txn.system.mutable_ring_settlement()->set_ring_epoch(ring.epoch.value());
  set_current_ring(txn.system, ring);
  if (is_current_epoch(txn.system, ring.epoch.value()))
    view.put(kTopology, keys::ring(ring.epoch), encode_record(to_message(ring)));
  return {};
}

Result<void> apply_new_ring(Transaction& txn, pb::NewRing& command) {
  PREDA_CHECK(replace_ring(txn, RingEpoch{command.from()}, command.ring()));
  return check_pool_members(txn);
}

// No layout names it, and none that is on its way can: those that take a write epoch younger than
// this one see a newer ring, and the others are refused by their age.
Result<void> apply_drop_ring(Transaction& txn, pb::DropRing& command) {
  const RingEpoch epoch{command.epoch()};
  const auto ring = txn.state.view().get_record<pb::Ring>(kTopology, keys::ring(epoch));
  if (!ring) return make_error(ErrorCode::NotFound, "ring");
  if (is_current_epoch(txn.system, epoch.value())) return refused("the current epoch of the ring");
  for (const pb::EpochCount& count : txn.system.layout_counts().epochs()) {
    if (count.epoch() == epoch.value())
      return make_error(ErrorCode::Conflict,
                        std::to_string(count.count()) + " chunks name that epoch");
  }
  if (txn.system.write_epoch() - ring->superseded() < txn.system.limits().write_epochs())
    return make_error(ErrorCode::Conflict, "uploads may still name that epoch");
  txn.state.view().erase(kTopology, keys::ring(epoch));
  return {};
}

Result<void> apply_settle_ring(Transaction& txn, pb::SettleRing& command) {
  const pb::RingSettlement& settlement = command.settlement();
  if (settlement.ring_epoch() != last_ring_epoch(txn.system) ||
      settlement.change_count() != txn.system.ring_settlement().change_count())
    return make_error(ErrorCode::Conflict, "placement changed during the pass");
  const auto is_open = [&txn](std::uint64_t id) { return !is_closed(txn, NodeId{id}); };
  if (std::ranges::any_of(settlement.empty_nodes(), is_open))
    return make_error(ErrorCode::Conflict, "an empty node accepts shards");
  *txn.system.mutable_ring_settlement() = settlement;
  return {};
}

void unsettle_ring(Transaction& txn) {
  if (!txn.has_reached(feature::kDistributedRepair)) return;
  pb::RingSettlement* settlement = txn.system.mutable_ring_settlement();
  settlement->clear_ring_epoch();
  settlement->set_change_count(settlement->change_count() + 1);
}

// A layout that is new, or places a shard anew, names the current ring, or one that was the current
// one when the oldest upload that is still accepted began.
Result<void> check_ring_epoch(Transaction& txn, const ChunkLayout& layout) {
  const RingEpoch epoch = layout.ring_epoch;
  if (is_current_epoch(txn.system, epoch.value())) return {};
  if (txn.system.has_pools()) {  // the pool may have lost its drives during the upload
    const auto current = current_ring(txn.state, txn.system, layout.pool);
    if (current == nullptr || current->place_count() < layout.rs.width())
      return make_error(ErrorCode::StaleEpoch, "ring epoch");
  }
  const auto ring = txn.state.view().get_record<pb::Ring>(kTopology, keys::ring(epoch));
  if (!ring || txn.system.write_epoch() - ring->superseded() >= txn.system.limits().write_epochs())
    return make_error(ErrorCode::StaleEpoch, "ring epoch");
  return {};
}

// What was placed on a node that closed meanwhile counts as missing, and is to go where the ring
// has room: a ring by drive names a node as often as it can take a shard. Refused later when that
// leaves less than the write quorum.
void open_places(Transaction& txn, ChunkLayout& layout) {
  if (txn.system.closed_nodes().empty()) return;
  std::vector<NodeId> candidates;
  for (ShardPlace& place : layout.places) {
    if (!is_closed(txn, place.node)) continue;
    if (candidates.empty())
      candidates =
          txn.state.ring_candidates(current_epoch(txn.system, layout.pool), layout.placement_hash);
    std::map<NodeId, std::ptrdiff_t> named;
    const auto free = std::ranges::find_if(candidates, [&](NodeId node) {
      return std::ranges::count(layout.places, node, &ShardPlace::node) < ++named[node];
    });
    if (place.is_stored) {
      place.is_missing = true;
      place.write_id = WriteId{};
    }
    if (free != candidates.end()) place.node = *free;
  }
}

}  // namespace predastore::meta
