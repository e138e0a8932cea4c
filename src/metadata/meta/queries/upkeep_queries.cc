#include <algorithm>
#include <map>
#include <set>

#include "base/codec.h"
#include "meta/queries/queries.h"
#include "meta/shard_references.h"
#include "meta/state/pool_table.h"
#include "meta/state/run_marks.h"

namespace predastore::meta {
namespace {

// Whether somebody still read it lately (HoldGarbage).
bool is_held(State& state, const pb::GarbageEntry& entry, const pb::System& system) {
  if (entry.object_ids().empty()) return false;
  const std::string& last = *entry.object_ids().rbegin();
  const auto object_id = state.view().kept(object_id_from(last));
  if (!object_id) return false;
  const auto read_in = state.view().get(kGarbage, keys::released(*object_id));
  if (!read_in || read_in->size() != sizeof(std::uint64_t)) return false;
  const auto epoch = Decoder{as_bytes(*read_in)}.be<std::uint64_t>();
  return system.write_epoch() - epoch < system.limits().garbage_epochs();
}

void expand_released(State& state, const pb::GarbageEntry& entry, pb::GarbageItem& item) {
  for (const std::string& object_id : entry.object_ids()) {
    Cursor cursor{state.view(), kLayouts, keys::after_prefix(object_id)};
    for (cursor.seek(object_id); cursor.valid_within(object_id); cursor.next()) {
      if (item.layouts_size() == static_cast<int>(kGarbageStep)) return;
      const auto found = state.decode_layout(cursor.key(), cursor.value());
      if (!found) return;
      *item.add_layouts() = to_message(*found);
    }
  }
}

using ChunksByEpoch = std::map<std::uint32_t, std::uint64_t>;

// Takes the chunks of one deleted object out of the counts, and as many from `room`.
void leave_out(State& state, const std::string& object_id, ChunksByEpoch& counts,
               std::size_t& room) {
  Cursor cursor{state.view(), kLayouts, keys::after_prefix(object_id)};
  for (cursor.seek(object_id); room > 0 && cursor.valid_within(object_id); cursor.next()) {
    --room;
    const auto stored = state.view().decode<pb::StoredLayout>(cursor.value());
    if (!stored) return;
    const auto count = counts.find(stored->ring_epoch());
    if (count != counts.end() && --count->second == 0) counts.erase(count);
  }
}

// Omits the shards of deleted objects, which one cursor finds for the whole page.
void pack_shards(State& state, const std::vector<ShardReference>& shards, pb::LayoutPage& out) {
  if (shards.empty()) return;
  Cursor deleted{state.view(), kGarbage, keys::released(shards.back().key.object_id) + '\0'};
  deleted.seek(keys::released(shards.front().key.object_id));
  std::map<Pool, pb::PoolShards*> lists;
  for (const ShardReference& shard : shards) {
    if (deleted.valid()) {
      const std::string key = keys::released(shard.key.object_id);
      while (deleted.valid() && deleted.key() < key) deleted.next();
      if (deleted.valid() && deleted.key() == key) continue;
    }
    pb::PoolShards*& list = lists[shard.pool];
    if (list == nullptr) {
      list = out.add_shards();
      list->set_pool(shard.pool.stored());
    }
    list->mutable_keys()->append(chunk_key(shard.key.object_id, shard.key.chunk_index));
    list->mutable_keys()->push_back(static_cast<char>(shard.key.role.value()));
    list->add_write_ids(shard.write_id.value());
  }
}

}  // namespace

Result<void> answer_layout(State& state, const pb::GetLayout& query, pb::LayoutList& out) {
  PREDA_TRY(const ObjectId object_id, object_id_from(query.object_id()));
  const auto found = state.find_layout(object_id, ChunkIndex{query.chunk_index()});
  if (!found || state.is_released(object_id)) return make_error(ErrorCode::NotFound, "layout");
  *out.add_layouts() = to_message(*found);
  const auto entry = state.find_repair(chunk_key(found->object_id, found->chunk_index));
  if (entry) {
    *out.mutable_damaged_roles() = entry->damaged_roles();
    out.set_report_count(entry->report_count());
  }
  return {};
}

Result<void> answer_layouts_after(State& state, const pb::LayoutsAfter& query,
                                  pb::LayoutList& out) {
  const std::uint32_t count_max = std::min(query.max_entries(), kPageEntriesMax);
  ObjectId looked_at{};
  bool is_released = false;
  bool is_first = true;
  Cursor cursor{state.view(), kLayouts, kEndOfFamily};
  // The smallest key above a key is that key with a zero byte.
  cursor.seek(query.chunk_key().empty() ? std::string{} : query.chunk_key() + '\0');
  while (cursor.valid() && out.layouts_size() < static_cast<int>(count_max)) {
    const auto found = state.decode_layout(cursor.key(), cursor.value());
    if (!found) break;
    if (is_first || found->object_id != looked_at) {
      is_first = false;
      looked_at = found->object_id;
      is_released = state.is_released(looked_at);
    }
    if (is_released) {
      cursor.seek(keys::after_prefix(std::string{as_text(looked_at.span())}));
      continue;
    }
    *out.add_layouts() = to_message(*found);
    cursor.next();
  }
  return {};
}

// Layouts of released ids count as well: their shards are the garbage queue's until it has done
// with them.
Result<void> answer_layouts_of(State& state, const pb::LayoutsOf& query, pb::NamedLayouts& out) {
  if (query.chunk_keys_size() > static_cast<int>(kLayoutsOfMax))
    return make_error(ErrorCode::InvalidArgument, "too many chunks in one query");
  const pb::System system = state.system();
  out.set_write_epoch(system.write_epoch());
  out.set_write_epochs(system.limits().write_epochs());
  out.set_is_sweep_off(system.is_sweep_off() || system.cluster_id().empty());
  for (const std::string& key : query.chunk_keys()) {
    const auto value = state.view().get(kLayouts, key);
    if (!value) continue;
    const auto layout = state.decode_layout(key, *value);
    if (!layout) break;
    *out.add_layouts() = to_message(*layout);
  }
  return {};
}

Result<void> answer_layouts_on(State& state, const pb::LayoutsOn& query, pb::LayoutPage& out) {
  const std::uint32_t count_max = std::clamp(query.scanned_max(), 1U, kPageEntriesMax);
  const NodeId node{query.node()};
  std::string last;
  std::uint32_t count = 0;
  pb::StoredLayout row;
  std::vector<ShardReference> shards;
  // Most layouts need not be spelled out: their ring does not have the node, and no exception.
  std::map<std::uint32_t, bool> is_in_ring;
  const auto may_name = [&](const pb::StoredLayout& stored) {
    const auto [found, is_new] = is_in_ring.try_emplace(stored.ring_epoch(), true);
    if (is_new) {
      const auto ring = state.find_ring(RingEpoch{stored.ring_epoch()});
      found->second =
          !ring || std::ranges::find(ring->slots, node, &RingSlot::node) != ring->slots.end();
    }
    return found->second ||
           std::ranges::any_of(stored.exceptions(), [node](const pb::LayoutException& exception) {
             return exception.node() == node.value();
           });
  };
  Cursor cursor{state.view(), kLayouts, kEndOfFamily};
  // The smallest key above a key is that key with a zero byte.
  for (cursor.seek(query.after().empty() ? std::string{} : query.after() + '\0'); cursor.valid();
       cursor.next()) {
    if (count++ == count_max) {
      out.set_next_after(last);
      break;
    }
    last = cursor.key();
    if (auto parsed = parse_record(cursor.value(), row); !parsed) {
      state.view().fail(std::move(parsed).error());
      break;
    }
    if (!may_name(row)) continue;
    const auto ring = state.made_ring(RingEpoch{row.ring_epoch()});
    const auto layout = ring != nullptr ? state.view().kept(expand(row, last, *ring))
                                        : state.decode_layout(last, cursor.value());
    if (!layout) break;
    if (query.only_shards()) {
      append_references(*layout, node, shards);
      continue;
    }
    const bool is_named = std::ranges::any_of(
        layout->places, [node](const ShardPlace& place) { return place.node == node; });
    if (is_named && !state.is_released(layout->object_id)) *out.add_layouts() = to_message(*layout);
  }
  pack_shards(state, shards, out);
  return {};
}

Result<void> answer_repair_queue(State& state, const pb::RepairQueue& query, pb::RepairItems& out) {
  if (state.system().repair_pending() == 0) return {};  // a seek would pass all its tombstones
  const std::uint32_t count_max = std::min(query.max_entries(), kPageEntriesMax);
  Cursor cursor{state.view(), kRepair, kEndOfFamily};
  cursor.seek(query.after().empty() ? std::string{} : query.after() + '\0');
  for (; cursor.valid() && out.items_size() < static_cast<int>(count_max); cursor.next()) {
    const auto entry = state.view().decode<pb::RepairEntry>(cursor.value());
    const auto value = state.view().get(kLayouts, cursor.key());
    if (!entry || !value) continue;
    const auto found = state.decode_layout(cursor.key(), *value);
    if (!found) break;
    pb::RepairItem* item = out.add_items();
    *item->mutable_layout() = to_message(*found);
    *item->mutable_damaged_roles() = entry->damaged_roles();
  }
  return {};
}

// Ids grow with time, so the first that is too young ends the scan. Whole items, as many as fit;
// of a large one the first kGarbageStep layouts, as many as garbage_done takes away.
Result<void> answer_garbage_queue(State& state, const pb::GarbageQueue& query,
                                  pb::GarbageItems& out) {
  const pb::System system = state.system();
  const std::uint32_t count_max = std::min(query.max_entries(), kPageEntriesMax);
  std::size_t layout_count = 0;
  Cursor cursor{state.view(), kGarbage, keys::after_prefix("g")};
  for (cursor.seek("g"); cursor.valid_within("g"); cursor.next()) {
    if (out.items_size() == static_cast<int>(count_max) || layout_count >= kGarbageStep) break;
    const auto entry = state.view().decode<pb::GarbageEntry>(cursor.value());
    if (!entry || system.write_epoch() - entry->since() < system.limits().garbage_epochs()) break;
    if (is_held(state, *entry, system)) continue;
    Decoder key{as_bytes(cursor.key().substr(1))};
    pb::GarbageItem* item = out.add_items();
    item->set_id(key.be<std::uint64_t>());
    item->set_since(entry->since());
    if (entry->has_replaced()) *item->add_layouts() = entry->replaced();
    expand_released(state, *entry, *item);
    layout_count += static_cast<std::size_t>(item->layouts_size());
  }
  return {};
}

Result<void> answer_drive_marks(State& state, const pb::GetDriveMarks& query, pb::DriveMarks& out) {
  const std::string prefix = keys::drive_mark_prefix(NodeId{query.node()});
  Cursor cursor{state.view(), kTopology, keys::after_prefix(prefix)};
  for (cursor.seek(prefix); cursor.valid_within(prefix); cursor.next()) {
    auto mark = state.view().decode<pb::StoredDriveMark>(cursor.value());
    if (!mark) break;
    *out.add_marks() = *std::move(mark);
  }
  read_run_marks(state.view(), NodeId{query.node()}, out);
  if (query.first_new_shard() > 0)
    out.set_new_shards(
        read_new_shards(state.view(), NodeId{query.node()}, query.first_new_shard() - 1));
  if (out.has_check()) out.mutable_check()->clear_open_page();
  return {};
}

// Excludes deleted objects. Reads only the start of a long garbage queue, and then overestimates.
Result<void> answer_old_rings(State& state, const pb::GetOldRings& /*query*/, pb::OldRings& out) {
  constexpr std::size_t kReadMax = 20'000;  // layouts
  const pb::System system = state.system();
  ChunksByEpoch counts;
  for (const pb::EpochCount& each : system.layout_counts().epochs()) {
    if (!is_current_epoch(system, each.epoch()) && each.count() > 0)
      counts[each.epoch()] = each.count();
  }
  std::size_t room = kReadMax;
  Cursor cursor{state.view(), kGarbage, keys::after_prefix("g")};
  for (cursor.seek("g"); !counts.empty() && room > 0 && cursor.valid_within("g"); cursor.next()) {
    const auto entry = state.view().decode<pb::GarbageEntry>(cursor.value());
    if (!entry) break;
    for (const std::string& id : entry->object_ids()) leave_out(state, id, counts, room);
  }
  std::set<std::uint64_t> named;
  for (const auto& [epoch, count] : counts) {
    out.set_chunk_count(out.chunk_count() + count);
    const auto ring = state.find_ring(RingEpoch{epoch});
    if (!ring) continue;
    for (const RingSlot& slot : ring->slots) named.insert(slot.node.value());
  }
  if (system.ring_settlement().ring_epoch() == last_ring_epoch(system)) out.clear_chunk_count();
  for (const std::uint64_t id : system.ring_settlement().empty_nodes()) named.erase(id);
  for (const NodeRecord& node : state.nodes()) {
    if (node.is_departed && named.contains(node.node.value())) out.add_departed(node.node.value());
  }
  return {};
}

Result<void> answer_ring_settlement(State& state, const pb::GetRingSettlement& /*query*/,
                                    pb::RingSettlement& out) {
  out = state.system().ring_settlement();
  return {};
}

}  // namespace predastore::meta
