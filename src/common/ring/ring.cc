#include "ring/ring.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "base/codec.h"
#include "digest/hash.h"

namespace predastore::ring {
namespace {

std::uint64_t first8(std::string_view text) {
  const std::string hash = digest::sha256(text);
  return Decoder{as_bytes(hash)}.be<std::uint64_t>();
}

Result<void> check(const RingRecord& record) {
  const bool is_by_drive = record.algorithm_version == kByDriveVersion;
  if (record.algorithm_version != kAlgorithmVersion && !is_by_drive)
    return make_error(ErrorCode::Unsupported, "a ring of another algorithm");
  if (record.vnodes_per_slot == 0 || record.vnodes_per_slot > kVnodesPerSlotMax)
    return make_error(ErrorCode::InvalidArgument, "vnodes of a slot");
  if (record.slots.size() > kSlotsMax)
    return make_error(ErrorCode::InvalidArgument, "slots of a ring");
  std::set<SlotId> seen;
  for (const RingSlot& slot : record.slots) {
    if (slot.weight > kWeightMax) return make_error(ErrorCode::InvalidArgument, "weight of a slot");
    if (!seen.insert(slot.slot).second)
      return make_error(ErrorCode::InvalidArgument, "a slot twice in a ring");
    if (slot.drives == 0 || slot.drives > (is_by_drive ? kDrivesPerNodeMax : 1))
      return make_error(ErrorCode::InvalidArgument, "drives of a slot");
  }
  return {};
}

}  // namespace

std::uint64_t placement_hash(std::string_view bucket, std::string_view key,
                             ChunkIndex chunk_index) {
  std::string text;
  text.reserve(bucket.size() + key.size() + 12);
  text.append(bucket).append("/").append(key).append(":").append(
      std::to_string(chunk_index.value()));
  return first8(text);
}

std::uint64_t token(SlotId slot, std::uint32_t vnode) {
  return first8(std::to_string(slot.value()) + ":" + std::to_string(vnode));
}

std::uint32_t vnode_count(const RingRecord& record, std::uint32_t weight) {
  if (weight == 0) return 0;
  const std::uint64_t scaled = std::uint64_t{record.vnodes_per_slot} * weight / 100;
  return static_cast<std::uint32_t>(std::max<std::uint64_t>(scaled, 1));
}

Result<Ring> Ring::make(const RingRecord& record) {
  PREDA_CHECK(check(record));
  Ring ring;
  ring.epoch_ = record.epoch;
  ring.pool_ = record.pool;
  ring.is_by_drive_ = record.algorithm_version == kByDriveVersion;
  std::map<NodeId, std::uint32_t> node_indexes;
  std::map<std::string, std::uint32_t> zone_indexes;
  for (const RingSlot& slot : record.slots) {
    const std::uint32_t vnodes = vnode_count(record, slot.weight);
    if (vnodes == 0) continue;
    const auto [node, is_new] =
        node_indexes.emplace(slot.node, static_cast<std::uint32_t>(ring.nodes_.size()));
    if (is_new) {
      std::uint32_t zone_index = ring.zone_count_;
      if (!slot.zone.empty())
        zone_index = zone_indexes.emplace(slot.zone, ring.zone_count_).first->second;
      if (zone_index == ring.zone_count_) ++ring.zone_count_;
      const Zone zone = slot.zone.empty() ? 0 : zone_index + 1;
      ring.nodes_.push_back({slot.node, zone_index, slot.drives, zone});
    }
    Node& node_of_slot = ring.nodes_[node->second];
    node_of_slot.drives = std::max(node_of_slot.drives, slot.drives);
    for (std::uint32_t vnode = 0; vnode < vnodes; ++vnode)
      ring.tokens_.push_back({token(slot.slot, vnode), slot.slot.value(), node->second});
  }
  std::sort(ring.tokens_.begin(), ring.tokens_.end(), [](const Token& a, const Token& b) {
    return a.position != b.position ? a.position < b.position : a.slot < b.slot;
  });
  for (const Node& node : ring.nodes_)
    ring.drives_.insert(ring.drives_.end(), node.drives, Candidate{node.id, node.zone});
  ring.place_count_ = ring.drives_.size();
  return ring;
}

std::size_t Ring::shards_on_one_node(std::size_t width) const {
  if (width > place_count_) return 0;
  for (std::size_t most = 1;; ++most) {
    std::size_t room = 0;
    for (const Node& node : nodes_) room += std::min<std::size_t>(node.drives, most);
    if (room >= width) return most;
  }
}

template <class Visit>
void Ring::walk(std::uint64_t hash, std::size_t count_max, Visit visit) const {
  count_max = std::min(count_max, place_count_);
  if (count_max == 0) return;
  // With as many zones as nodes every node is the first of its own.
  const std::size_t walk_max =
      zone_count_ == nodes_.size() ? std::min(count_max, nodes_.size()) : nodes_.size();
  const auto begin = std::lower_bound(
      tokens_.begin(), tokens_.end(), hash,
      [](const Token& t, std::uint64_t position) { return t.position < position; });
  auto at = static_cast<std::size_t>(begin - tokens_.begin());
  std::vector<bool> is_seen(nodes_.size(), false);
  std::vector<std::size_t> seen_in_zone(zone_count_, 0);
  // Indexes of the nodes that are the first, second, ... of their zone.
  std::vector<std::vector<std::uint32_t>> by_rank;
  std::size_t seen_count = 0;
  for (std::size_t i = 0; i < tokens_.size() && seen_count < walk_max; ++i, ++at) {
    const std::uint32_t index = tokens_[at % tokens_.size()].node_index;
    if (is_seen[index]) continue;
    is_seen[index] = true;
    ++seen_count;
    const std::size_t rank = seen_in_zone[nodes_[index].zone_index]++;
    if (rank == by_rank.size()) by_rank.emplace_back();
    by_rank[rank].push_back(index);
  }
  std::size_t visited = 0;
  for (std::uint32_t drive = 1; visited < count_max; ++drive) {
    for (const auto& indexes : by_rank) {
      for (const std::uint32_t index : indexes) {
        if (visited == count_max || nodes_[index].drives < drive) continue;
        visit(nodes_[index]);
        ++visited;
      }
    }
  }
}

std::vector<NodeId> Ring::candidates(std::uint64_t hash, std::size_t count_max) const {
  std::vector<NodeId> chosen;
  chosen.reserve(std::min(count_max, place_count_));
  if (zone_count_ != nodes_.size() || count_max > nodes_.size()) {
    walk(hash, count_max, [&chosen](const Node& node) { chosen.push_back(node.id); });
    return chosen;
  }
  // The same result without walk()'s allocations, since scans call this for every layout.
  auto at = std::ranges::lower_bound(tokens_, hash, {}, &Token::position);
  for (; chosen.size() < count_max; ++at) {
    if (at == tokens_.end()) at = tokens_.begin();
    const NodeId node = nodes_[at->node_index].id;
    if (std::ranges::find(chosen, node) == chosen.end()) chosen.push_back(node);
  }
  return chosen;
}

std::vector<Candidate> Ring::candidate_drives(std::uint64_t hash) const {
  std::vector<Candidate> chosen;
  chosen.reserve(place_count_);
  walk(hash, place_count_, [&chosen](const Node& node) { chosen.push_back({node.id, node.zone}); });
  return chosen;
}

bool Ring::is_misplaced(const ChunkLayout& layout) const {
  if (!has_shared_zones()) return false;
  std::vector<NodeId> holders;
  for (const ShardPlace& place : layout.places) {
    if (place.is_stored && !place.is_missing) holders.push_back(place.node);
  }
  const std::size_t fullest = shards_in_fullest_zone(drives_, holders);
  return fullest > layout.rs.parity_shards && fullest > zone_limit(drives_, layout.rs);
}

std::vector<NodeId> assign_roles(const std::vector<NodeId>& current,
                                 const std::vector<NodeId>& wanted) {
  PREDA_ASSERT(current.size() == wanted.size());
  std::map<NodeId, std::size_t> staying;  // how many roles of it each node may keep
  std::vector<NodeId> newcomers;
  for (const NodeId node : wanted) {
    const auto held = static_cast<std::size_t>(std::ranges::count(current, node));
    if (staying[node] < held) {
      ++staying[node];
    } else {
      newcomers.push_back(node);
    }
  }
  std::vector<NodeId> assigned;
  auto newcomer = newcomers.begin();
  for (const NodeId node : current) {
    const auto left = staying.find(node);
    const bool stays = left != staying.end() && left->second > 0;
    PREDA_ASSERT(stays || newcomer != newcomers.end());
    if (stays) --left->second;
    assigned.push_back(stays ? node : *newcomer++);
  }
  return assigned;
}

}  // namespace predastore::ring
