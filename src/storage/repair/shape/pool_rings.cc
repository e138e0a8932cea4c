#include "repair/shape/pool_rings.h"

#include <algorithm>

#include "ring/ring.h"

namespace predastore::repair {
namespace {

// Fewer nodes need their drives for 2+1.
constexpr std::size_t kByNodeHoldersMin = 3;

std::optional<std::uint32_t> reported_drives(const DriveCounts& drives, NodeId node, Pool pool) {
  const auto pools = drives.find(node);
  if (pools == drives.end()) return std::nullopt;
  const auto count = pools->second.find(pool);
  return count == pools->second.end() ? 0 : std::min(count->second, ring::kDrivesPerNodeMax);
}

// A slot that is new to the ring starts with the mean of the fitted weights.
void set_initial_weight(RingSlot& slot, const RingRecord& ring) {
  std::uint32_t sum = 0;
  std::uint32_t count = 0;
  for (const RingSlot& other : ring.slots) {
    if (other.weight == 0 || other.weight_source != WeightSource::fitted) continue;
    sum += other.weight;
    ++count;
  }
  slot.weight = count == 0 ? RingSlot{}.weight : sum / count;
  slot.weight_source = count == 0 ? WeightSource::unspecified : WeightSource::fitted;
}

// A member has the same slot number in all rings, so a replacement inherits the chunks of all.
std::vector<RingSlot> derive_slots(const RingRecord& before, const RingRecord& members,
                                   const DriveCounts& drives, bool may_shrink) {
  const bool is_default = before.pool.is_default();
  std::vector<RingSlot> slots;
  for (RingSlot slot : members.slots) {
    if (slot.weight == 0 && !slot.is_vacant) {  // excluded by the operator
      if (is_default) slots.push_back(std::move(slot));
      continue;
    }
    const auto own = std::ranges::find(before.slots, slot.node, &RingSlot::node);
    const bool is_new = own == before.slots.end();
    const std::uint32_t held = is_new || own->weight == 0 ? 0 : own->drives;
    const std::uint32_t assumed = is_new && is_default && !slot.is_vacant ? slot.drives : held;
    std::uint32_t count = reported_drives(drives, slot.node, before.pool).value_or(assumed);
    if (!may_shrink) count = std::max(count, held);
    const auto inherited = std::ranges::find(before.slots, slot.slot, &RingSlot::slot);
    if (count == 0) {
      slot.weight = 0;
      slot.weight_source = WeightSource::unspecified;
    } else if (is_default ? slot.is_vacant : inherited == before.slots.end()) {
      set_initial_weight(slot, before);
    } else if (!is_default) {
      slot.weight = inherited->weight;
      slot.weight_source = inherited->weight_source;
    }
    slot.is_vacant = count == 0;
    slot.drives = before.algorithm_version == ring::kByDriveVersion ? std::max(count, 1U) : 1;
    if (is_default || count > 0) slots.push_back(std::move(slot));
  }
  return slots;
}

// A ring never returns to drives automatically, because it would tolerate fewer node failures.
RingRecord derive_ring(const RingInputs& inputs, const RingRecord& before,
                       const RingRecord& members) {
  const auto fits = [&inputs](const RingRecord& ring) {
    return meta::check_ring_fits(ring, inputs.topology.pools, inputs.selections).has_value();
  };
  RingRecord ring = before;
  ring.slots = derive_slots(before, members, inputs.drives, true);
  if (!fits(ring)) ring.slots = derive_slots(before, members, inputs.drives, false);
  const bool has_nodes = !ring.pool.is_default() && meta::holder_count(ring) >= kByNodeHoldersMin;
  return has_nodes && fits(by_node(ring)) ? by_node(ring) : ring;
}

}  // namespace

bool involves_pools(const meta::Topology& topology, const DriveCounts& drives) {
  const auto has_label = [](const auto& node) {
    return node.second.size() > node.second.count(Pool{});
  };
  return topology.has_pools() || std::ranges::any_of(topology.ring.slots, &RingSlot::is_vacant) ||
         std::ranges::any_of(drives, has_label);
}

std::vector<RingRecord> derive_rings(const RingInputs& inputs, const RingRecord& members) {
  std::map<Pool, RingRecord> current{{Pool{}, inputs.topology.ring}};
  for (const RingRecord& ring : inputs.topology.pools.rings) current[ring.pool] = ring;
  for (const auto& [node, pools] : inputs.drives) {
    for (const auto& [pool, count] : pools) {
      if (current.size() < kPoolsMax)
        current.try_emplace(
            pool,
            RingRecord{RingEpoch{}, ring::kByDriveVersion, members.vnodes_per_slot, {}, pool});
    }
  }
  std::vector<RingRecord> changed;
  for (const auto& [pool, before] : current) {
    RingRecord after = derive_ring(inputs, before, members);
    if (after != before) changed.push_back(std::move(after));
  }
  return changed;
}

RingRecord by_drive(RingRecord ring, const DriveCounts& drives) {
  ring.algorithm_version = ring::kByDriveVersion;
  for (RingSlot& slot : ring.slots)
    slot.drives = std::max(slot.drives, reported_drives(drives, slot.node, ring.pool).value_or(1));
  return ring;
}

RingRecord by_node(RingRecord ring) {
  ring.algorithm_version = ring::kAlgorithmVersion;
  for (RingSlot& slot : ring.slots) slot.drives = 1;
  return ring;
}

std::set<NodeId> holders_of(const RingRecord& ring) {
  std::set<NodeId> nodes;
  for (const RingSlot& slot : ring.slots) {
    if (slot.weight > 0) nodes.insert(slot.node);
  }
  return nodes;
}

std::uint32_t tolerated_node_failures(const RingRecord& record, RsConfig rs) {
  if (meta::holder_count(record) >= rs.width()) return rs.parity_shards;
  const auto made = ring::Ring::make(record);
  const std::size_t shards = made ? made->shards_on_one_node(rs.width()) : 0;
  return shards == 0 ? 0 : static_cast<std::uint32_t>(rs.parity_shards / shards);
}

}  // namespace predastore::repair
