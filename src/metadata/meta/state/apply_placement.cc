// The chunks that have more shards in one zone than the current ring requires. Every new layout is
// checked when it is stored. After a ring change, CheckPlacement reads the existing ones.
#include <algorithm>
#include <utility>

#include "meta/state/transaction.h"

namespace predastore::meta {
namespace {

constexpr std::uint32_t kCheckedLayoutsMax = 10'000;

// The value of a row names the chunk's pool. It is empty before feature::kStrictZones.
void count_misplaced(pb::System& system, const std::string& pool, bool is_added) {
  const auto changed = [is_added](std::uint64_t count) { return is_added ? count + 1 : count - 1; };
  system.set_misplaced_count(changed(system.misplaced_count()));
  if (pool.empty()) return;
  for (pb::PoolCount& each : *system.mutable_misplaced_by_pool()) {
    if (each.pool() != pool) continue;
    each.set_count(changed(each.count()));
    return;
  }
  pb::PoolCount& added = *system.add_misplaced_by_pool();
  added.set_pool(pool);
  added.set_count(is_added ? 1 : 0);
}

void set_misplaced(Transaction& txn, std::string_view chunk, bool is_misplaced, Pool pool = {}) {
  if (!is_misplaced && txn.system.misplaced_count() == 0) return;
  std::string row = keys::misplaced(chunk);
  const std::optional<std::string> stored = txn.state.view().get(kTopology, row);
  std::optional<std::string> wanted;
  if (is_misplaced) wanted = txn.has_reached(feature::kStrictZones) ? pool.name() : "";
  if (stored == wanted) return;
  if (stored) count_misplaced(txn.system, *stored, false);
  if (wanted) {
    count_misplaced(txn.system, *wanted, true);
    txn.state.view().put(kTopology, std::move(row), *std::move(wanted));
  } else {
    txn.state.view().erase(kTopology, std::move(row));
  }
}

}  // namespace

void note_placement(Transaction& txn, const ChunkLayout& layout) {
  if (!txn.has_reached(feature::kPlacementCheck)) return;
  const auto ring = current_ring(txn.state, txn.system, layout.pool);
  const bool is_misplaced = ring != nullptr && ring->is_misplaced(layout);
  if (is_misplaced || txn.system.misplaced_count() > 0)
    set_misplaced(txn, chunk_key(layout.object_id, layout.chunk_index), is_misplaced, layout.pool);
}

void forget_placement(Transaction& txn, const ObjectPart& part) {
  if (txn.system.misplaced_count() == 0) return;
  const std::uint32_t first = part.part_number.value() * kChunksPerPartMax;
  for (std::uint32_t i = 0; i < part.chunk_count(); ++i)
    set_misplaced(txn, chunk_key(part.object_id, ChunkIndex{first + i}), false);
}

bool is_placement_checked(State& state, const pb::System& system) {
  if (feature_level_of(system) < feature::kPlacementCheck) return false;
  const pb::PlacementCheck& check = system.placement_check();
  if (check.ring_epoch() == last_ring_epoch(system) && check.is_complete()) return true;
  const auto needs_no_check = [&state](std::uint32_t epoch) {
    const auto ring = state.made_ring(RingEpoch{epoch});
    return ring != nullptr && !ring->has_shared_zones();
  };
  return needs_no_check(system.ring_epoch()) && system.misplaced_count() == 0 &&
         std::ranges::all_of(system.pools().current(), needs_no_check, &pb::PoolEpoch::epoch);
}

Result<void> apply_check_placement(Transaction& txn, pb::CheckPlacement& command) {
  if (!txn.has_reached(feature::kPlacementCheck))
    return make_error(ErrorCode::Unsupported, "the placement check requires feature level 12");
  if (is_placement_checked(txn.state, txn.system))
    return make_error(ErrorCode::AlreadyExists, "all layouts have been checked");
  pb::PlacementCheck* check = txn.system.mutable_placement_check();
  if (check->ring_epoch() != last_ring_epoch(txn.system)) check->Clear();
  check->set_ring_epoch(last_ring_epoch(txn.system));
  const std::size_t count_max = std::clamp(command.layouts_max(), 1U, kCheckedLayoutsMax);
  std::vector<ChunkLayout> layouts;
  {
    Cursor cursor{txn.state.view(), kLayouts, kEndOfFamily};
    cursor.seek(check->cursor().empty() ? std::string{} : check->cursor() + '\0');
    for (; cursor.valid() && layouts.size() < count_max; cursor.next()) {
      auto layout = txn.state.decode_layout(cursor.key(), cursor.value());
      if (!layout) break;
      layouts.push_back(*std::move(layout));
      check->set_cursor(std::string{cursor.key()});
    }
  }
  for (const ChunkLayout& layout : layouts) {
    const auto ring = current_ring(txn.state, txn.system, layout.pool);
    const bool is_misplaced =
        ring != nullptr && ring->is_misplaced(layout) && !txn.state.is_released(layout.object_id);
    set_misplaced(txn, chunk_key(layout.object_id, layout.chunk_index), is_misplaced, layout.pool);
  }
  if (layouts.size() < count_max) {
    check->set_is_complete(true);
    check->clear_cursor();
  }
  return {};
}

}  // namespace predastore::meta
