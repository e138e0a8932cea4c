#include <algorithm>
#include <set>
#include <utility>

#include "meta/state/transaction.h"

// Chunks that have several shards on one node, as in clusters with fewer nodes than a chunk has
// shards. Such a layout names the drives of these shards: two on one drive would be lost together.
namespace predastore::meta {
namespace {

bool has_shard(const ShardPlace& place) { return place.is_stored && !place.is_missing; }

std::size_t shards_on(const ChunkLayout& layout, NodeId node) {
  return static_cast<std::size_t>(std::ranges::count_if(
      layout.places,
      [node](const ShardPlace& place) { return place.node == node && has_shard(place); }));
}

std::size_t most_shards_on_one_node(const ChunkLayout& layout) {
  std::size_t most = 0;
  for (const ShardPlace& place : layout.places)
    most = std::max(most, shards_on(layout, place.node));
  return most;
}

}  // namespace

Result<void> settle_drives(const Transaction& txn, ChunkLayout& layout) {
  if (!txn.has_reached(feature::kShardsByDrive)) return {};
  std::set<std::pair<NodeId, ShortDriveId>> taken;
  for (ShardPlace& place : layout.places) {
    if (!has_shard(place) || shards_on(layout, place.node) < 2) {
      place.drive = ShortDriveId{};
      continue;
    }
    if (place.drive == ShortDriveId{})
      return make_error(ErrorCode::InvalidArgument, "a node twice in a layout, and no drive");
    if (!taken.emplace(place.node, place.drive).second)
      return make_error(ErrorCode::InvalidArgument, "two shards of a chunk on one drive");
  }
  return {};
}

void count_shared_node(Transaction& txn, const ChunkLayout& layout, bool is_added) {
  const std::size_t shards = most_shards_on_one_node(layout);
  if (shards < 2 || !txn.has_reached(feature::kShardsByDrive)) return;
  auto* counts = txn.system.mutable_layout_counts()->mutable_shared_nodes();
  auto count = std::ranges::find_if(*counts, [&](const pb::SharedNodeCount& each) {
    return each.data_shards() == layout.rs.data_shards &&
           each.parity_shards() == layout.rs.parity_shards && each.shards() == shards &&
           each.pool() == layout.pool.stored();
  });
  if (count == counts->end()) {
    if (!is_added) return;  // of before the fourth feature level
    pb::SharedNodeCount* added = counts->Add();
    added->set_data_shards(layout.rs.data_shards);
    added->set_parity_shards(layout.rs.parity_shards);
    added->set_shards(static_cast<std::uint32_t>(shards));
    added->set_pool(layout.pool.stored());
    count = counts->end() - 1;
  }
  count->set_count(is_added ? count->count() + 1 : count->count() - 1);
  if (count->count() == 0) counts->erase(count);
}

Result<void> check_algorithm(const RingRecord& ring, FeatureLevel level) {
  if (ring.algorithm_version <= ring::kAlgorithmVersion || level >= feature::kShardsByDrive)
    return {};
  return make_error(ErrorCode::Unsupported, "a ring of another algorithm");
}

}  // namespace predastore::meta
