#include "meta/state/lost_chunks.h"

#include <algorithm>
#include <string>

#include "base/reason.h"

namespace predastore::meta {
namespace {

bool has_lost_chunk(State& state, const ObjectPart& part) {
  if (part.is_inline() || state.chunk_keys(kRepair, part.object_id, 1).empty()) return false;
  const std::uint32_t first = part.part_number.value() * kChunksPerPartMax;
  for (std::uint32_t i = 0; i < part.chunk_count(); ++i) {
    if (is_chunk_lost(state, part.object_id, ChunkIndex{first + i})) return true;
  }
  return false;
}

}  // namespace

bool is_chunk_lost(State& state, const ObjectId& object_id, ChunkIndex index) {
  const auto entry = state.find_repair(chunk_key(object_id, index));
  const auto layout = entry ? state.find_layout(object_id, index) : std::nullopt;
  if (!layout) return false;
  const auto& reported = entry->damaged_roles();
  std::size_t intact = 0;
  for (std::size_t role = 0; role < layout->places.size(); ++role) {
    const bool is_reported = std::find(reported.begin(), reported.end(), role) != reported.end();
    if (!layout->places[role].is_missing && !is_reported) ++intact;
  }
  return intact < layout->rs.data_shards;
}

Result<void> check_staged_parts(Transaction& txn, const std::vector<ObjectPart>& parts) {
  if (txn.system.repair_pending() == 0 || !txn.has_reached(feature::kLostPartCheck)) return {};
  for (const ObjectPart& part : parts) {
    if (has_lost_chunk(txn.state, part))
      return make_error(Reason::part_lost, std::to_string(part.part_number.value()));
  }
  return {};
}

}  // namespace predastore::meta
