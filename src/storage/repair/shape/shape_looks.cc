#include "repair/shape/shape_looks.h"

#include <algorithm>

#include "repair/jobs/ring_change.h"

namespace predastore::repair {
namespace {

constexpr Duration kCallTimeout = 10s;
constexpr std::uint32_t kScanned = 4096;  // layouts of one look for those of a node

// Who holds shards that can be had.
struct Holders {
  NodeId gone;
  std::set<NodeId> away;      // `departed` included
  std::set<NodeId> departed;  // never come back
};

// The chunk could be read with the node, if all nodes were up, and could not be now without it.
bool falls_short(const ChunkLayout& layout, const std::vector<ShardRole>& damaged,
                 const Holders& holders) {
  std::size_t now = 0;
  std::size_t ever = 0;
  bool is_on_it = false;
  for (std::size_t i = 0; i < layout.places.size(); ++i) {
    const ShardPlace& place = layout.places[i];
    const ShardRole role{static_cast<std::uint8_t>(i)};
    // What has no bytes needs no shard, and is as good as one.
    if (!place.is_stored) {
      ++now;
      ++ever;
      continue;
    }
    if (place.is_missing || std::ranges::find(damaged, role) != damaged.end()) continue;
    if (place.node == holders.gone) is_on_it = true;
    if (!holders.departed.contains(place.node)) ++ever;
    if (place.node != holders.gone && !holders.away.contains(place.node)) ++now;
  }
  return is_on_it && ever >= layout.rs.data_shards && now < layout.rs.data_shards;
}

Task<Result<void>> look_at_node(Clock* clock, meta::MetaService* meta, const Holders* holders,
                                Instant until, DataLeft* left) {
  std::string after;
  do {
    if (clock->now() >= until) {
      left->is_known = false;
      break;
    }
    PREDA_CO_TRY(meta::LayoutPage page, co_await meta->layouts_on(holders->gone, after, kScanned,
                                                                  clock->now() + kCallTimeout));
    for (const ChunkLayout& layout : page.layouts) {
      if (falls_short(layout, {}, *holders)) ++left->chunks_short;
    }
    after = std::move(page.next_after);
  } while (!after.empty());
  co_return Result<void>{};
}

// `is_all_seen`: look_at_node() has counted what falls short without any damage.
Task<Result<void>> look_at_queue(Clock* clock, meta::MetaService* meta, const Holders* holders,
                                 bool is_all_seen, std::uint32_t page_items, Instant until,
                                 DataLeft* left) {
  std::string after;
  for (;;) {
    if (clock->now() >= until) {
      left->is_known = false;
      co_return Result<void>{};
    }
    PREDA_CO_TRY(const std::vector<meta::RepairItem> items,
                 co_await meta->repair_queue_after(after, page_items, clock->now() + kCallTimeout));
    for (const meta::RepairItem& item : items) {
      if (is_all_seen && falls_short(item.layout, {}, *holders)) continue;
      if (falls_short(item.layout, item.damaged, *holders)) ++left->chunks_short;
    }
    if (items.size() < page_items) co_return Result<void>{};
    after = chunk_key(items.back().layout.object_id, items.back().layout.chunk_index);
  }
}

// Stands in for a sample if the first layouts all belong to other pools.
Result<void> add_typical_chunks(const RingRecord& current, RsConfig rs, RingPreview& preview) {
  constexpr std::uint64_t kChunks = 2000;
  PREDA_TRY(const ring::Ring ring, ring::Ring::make(current));
  for (std::uint64_t i = 0; i < kChunks && rs.width() <= ring.place_count(); ++i) {
    ChunkLayout layout;
    layout.size_bytes = rs.data_shards;
    layout.rs = rs;
    layout.pool = current.pool;
    layout.ring_epoch = current.epoch;
    layout.placement_hash = UINT64_MAX / kChunks * i;
    for (const NodeId node : ring.candidates(layout.placement_hash, rs.width()))
      layout.places.push_back({node, WriteId{1}});
    preview.add(layout);
  }
  return {};
}

}  // namespace

Task<Result<ShapeMoves>> count_moves(Clock& clock, meta::MetaService& meta, RingRecord record,
                                     std::uint64_t used_bytes, ShapeLookOptions options) {
  const Instant until = clock.now() + options.moves_for;
  PREDA_CO_TRY(ring::Ring ring, ring::Ring::make(record));
  PREDA_CO_TRY(const meta::Topology topology, co_await meta.topology(clock.now() + kCallTimeout));
  const auto schemes = topology.pools.chunks.find(record.pool);
  const bool is_unused = schemes == topology.pools.chunks.end();
  if (is_unused && topology.has_pools()) co_return ShapeMoves{};
  RingPreview preview{std::move(ring)};
  std::string after;
  bool is_whole = false;
  while (!is_whole && preview.counts().chunks < options.counted_max && clock.now() < until) {
    PREDA_CO_TRY(
        const std::vector<ChunkLayout> page,
        co_await meta.layouts_after(after, options.page_layouts, clock.now() + kCallTimeout));
    is_whole = page.size() < options.page_layouts;
    for (const ChunkLayout& layout : page) preview.add(layout);
    if (!is_whole) after = chunk_key(page.back().object_id, page.back().chunk_index);
  }
  std::uint64_t chunk_count = 0;
  if (!is_unused) {
    const RingRecord* current = topology.ring_of(record.pool);
    const bool needs_model = !is_whole && preview.counts().chunks == 0 && current != nullptr;
    for (const auto& [rs, count] : schemes->second) {
      chunk_count += count;
      if (!needs_model) continue;
      PREDA_CO_CHECK(add_typical_chunks(*current, rs, preview));
    }
  }
  const RingPreview::Counts& counts = preview.counts();
  ShapeMoves moves;
  if (counts.chunks == 0) co_return moves;
  double scale = 1.0;
  if (!is_whole && !is_unused)
    scale = static_cast<double>(chunk_count) / static_cast<double>(counts.chunks);
  const auto all = [](std::uint64_t count, double by) {
    return static_cast<std::uint64_t>(static_cast<double>(count) * by);
  };
  const double held = std::max(1.0, static_cast<double>(counts.bytes_held) * scale);
  // A sample holds the oldest chunks of a few buckets. Placement does not depend on the id, so the
  // share that moves is representative, but the chunk sizes are not.
  const double used_share = static_cast<double>(used_bytes) / held;
  const double stored = scale * (is_whole ? std::min(1.0, used_share) : used_share);
  moves.is_estimate = !is_whole;
  moves.chunks = all(counts.chunks_moving, scale);
  moves.shards = all(counts.shards_moving, scale);
  moves.bytes = all(counts.bytes_moving, stored);
  for (const auto& [node, bytes] : counts.bytes_into) moves.bytes_into[node] = all(bytes, stored);
  for (const auto& [node, bytes] : counts.bytes_out_of)
    moves.bytes_out_of[node] = all(bytes, stored);
  co_return moves;
}

Task<Result<DataLeft>> count_loss(Clock& clock, meta::MetaService& meta, NodeId gone,
                                  std::set<NodeId> away, ShapeLookOptions options) {
  const Instant until = clock.now() + options.loss_for;
  PREDA_CO_TRY(const meta::Topology topology, co_await meta.topology(clock.now() + kCallTimeout));
  PREDA_CO_TRY(const meta::ClusterState state,
               co_await meta.cluster_state(clock.now() + kCallTimeout));
  Holders holders{gone, std::move(away), {}};
  holders.away.erase(gone);
  const std::size_t lost_max = 1 + holders.away.size() + state.unsettled_nodes.size();
  for (const NodeRecord& node : topology.nodes) {
    if (node.is_departed) holders.departed.insert(node.node);
  }
  holders.away.insert(holders.departed.begin(), holders.departed.end());
  // Each chunk that lacks a shard on a node that is there is in the repair queue.
  const bool is_looked_at = topology.parity_min && lost_max > *topology.parity_min;
  DataLeft left;
  if (is_looked_at) {
    PREDA_CO_CHECK(co_await look_at_node(&clock, &meta, &holders, until, &left));
  }
  PREDA_CO_CHECK(co_await look_at_queue(&clock, &meta, &holders, is_looked_at, options.page_layouts,
                                        until, &left));
  co_return left;
}

}  // namespace predastore::repair
