#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "base/reason.h"
#include "meta/state/run_marks.h"
#include "meta/state/transaction.h"
#include "model/limits.h"

namespace predastore::meta {
namespace {

std::string text_of(const ObjectId& id) { return std::string{as_text(id.span())}; }

Error refused(const char* why) { return make_error(ErrorCode::InvalidArgument, why); }

bool has_missing(const ChunkLayout& layout) {
  return std::any_of(layout.places.begin(), layout.places.end(),
                     [](const ShardPlace& place) { return place.is_missing; });
}

// The write quorum is K, or K + 1 if M is at least 2. A role without bytes counts as durable.
std::size_t required_shards(Required required, const RsConfig& rs) {
  if (required == Required::all_shards) return rs.width();
  return rs.data_shards + (required == Required::write_quorum && rs.parity_shards >= 2 ? 1U : 0U);
}

Result<void> check_layout(Transaction& txn, const ChunkLayout& layout, std::uint64_t epoch) {
  if (layout.rs.data_shards == 0 || layout.rs.data_shards > kDataShardsMax ||
      layout.rs.parity_shards > kParityShardsMax || layout.places.size() != layout.rs.width())
    return refused("the places of a layout");
  if (layout.write_epoch != WriteEpoch{epoch}) return refused("the write epoch of a layout");
  if (!txn.state.has_ring(layout.ring_epoch))
    return make_error(ErrorCode::StaleEpoch, "ring epoch");
  if (layout.ring_epoch != current_epoch(txn.system, layout.pool)) {
    const auto ring = txn.state.made_ring(layout.ring_epoch);
    if (ring != nullptr && ring->pool() != layout.pool)
      return refused("a layout with the ring of another pool");
  }
  for (const ShardPlace& place : layout.places) {
    if (place.node.value() == 0) return refused("a place without a node");
    if (place.is_missing && !place.is_stored) return refused("a role both missing and not stored");
  }
  return {};
}

void put_repair(Transaction& txn, const ChunkLayout& layout, pb::RepairEntry entry, bool is_new) {
  if (RepairFeed& feed = txn.state.repair_feed(); feed.is_open()) {
    RepairItem item{layout, {}, entry.report_count()};
    for (const std::uint32_t role : entry.damaged_roles())
      item.damaged.emplace_back(static_cast<std::uint8_t>(role));
    feed.add({std::move(item), is_new});
  }
  txn.state.view().put(kRepair, chunk_key(layout.object_id, layout.chunk_index),
                       encode_record(std::move(entry)));
}

// The chunk is in the queue afterwards, with the roles that were reported before as well.
void update_repair(Transaction& txn, const ChunkLayout& layout,
                   std::vector<std::uint32_t> damaged_roles) {
  const std::string key = chunk_key(layout.object_id, layout.chunk_index);
  auto entry = txn.state.find_repair(key);
  const bool is_new = !entry;
  if (is_new) {
    entry.emplace();
    entry->set_since(txn.system.write_epoch());
    txn.system.set_repair_pending(txn.system.repair_pending() + 1);
  }
  if (!damaged_roles.empty() && txn.has_reached(feature::kStrictRepair))
    entry->set_report_count(entry->report_count() + 1);
  damaged_roles.insert(damaged_roles.end(), entry->damaged_roles().begin(),
                       entry->damaged_roles().end());
  std::sort(damaged_roles.begin(), damaged_roles.end());
  damaged_roles.erase(std::unique(damaged_roles.begin(), damaged_roles.end()), damaged_roles.end());
  entry->mutable_damaged_roles()->Assign(damaged_roles.begin(), damaged_roles.end());
  put_repair(txn, layout, *std::move(entry), is_new);
}

void erase_repair(Transaction& txn, const std::string& key) {
  if (!txn.state.view().has(kRepair, key)) return;
  txn.state.view().erase(kRepair, key);
  txn.system.set_repair_pending(txn.system.repair_pending() - 1);
}

void add_garbage(Transaction& txn, pb::GarbageEntry entry) {
  const std::uint64_t id = txn.system.next_garbage_id();
  txn.system.set_next_garbage_id(id + 1);
  txn.system.set_garbage_pending(txn.system.garbage_pending() + 1);
  txn.state.view().put(kGarbage, keys::garbage(id), encode_record(std::move(entry)));
}

// A role that was reported stays in the queue until its shard was written anew, or read and found
// good. Only what was done after the last report counts: the new shard may be the one that is lost.
void settle_reports(Transaction& txn, const ChunkLayout& before, const ChunkLayout& after,
                    const pb::SwapLayout& command) {
  const std::string key = chunk_key(after.object_id, after.chunk_index);
  auto entry = txn.state.find_repair(key);
  if (!entry) {
    if (has_missing(after)) update_repair(txn, after, {});
    return;
  }
  const bool is_reported_since = entry->report_count() != command.reports_seen();
  std::vector<std::uint32_t> left;
  for (const std::uint32_t role : entry->damaged_roles()) {
    const ShardPlace& place = after.places[role];
    if (place.is_missing || !place.is_stored) continue;  // which the layout says
    const bool is_settled =
        place.write_id != before.places[role].write_id ||
        std::ranges::find(command.good_roles(), role) != command.good_roles().end();
    if (is_reported_since || !is_settled) left.push_back(role);
  }
  if (left.empty() && !has_missing(after)) return erase_repair(txn, key);
  entry->mutable_damaged_roles()->Assign(left.begin(), left.end());
  put_repair(txn, after, *std::move(entry), false);
}

// Shards that moved to another node leave the old copy behind, to be deleted by its generation. A
// shard that was written again on its node replaces the old one there.
void release_replaced(Transaction& txn, const ChunkLayout& before, const ChunkLayout& after) {
  ChunkLayout left = before;
  bool has_any = false;
  for (std::size_t role = 0; role < left.places.size(); ++role) {
    ShardPlace& place = left.places[role];
    place.is_stored = place.is_stored && !place.is_missing && place.node != after.places[role].node;
    place.is_missing = false;
    has_any = has_any || place.is_stored;
  }
  if (!has_any) return;
  pb::GarbageEntry entry;
  entry.set_since(txn.system.write_epoch());
  *entry.mutable_replaced() = to_message(left);
  add_garbage(txn, std::move(entry));
}

// A shard that its drive has lost since the acknowledgement becomes missing.
void accept_new_shards(Transaction& txn, ChunkLayout& layout) {
  for (std::size_t role = 0; role < layout.places.size(); ++role) {
    ShardPlace& place = layout.places[role];
    const ShardReceipt receipt = std::exchange(place.receipt, {});
    if (!place.is_stored || place.is_missing || accept_shard(txn, layout, role, receipt)) continue;
    place.is_missing = true;
    place.write_id = WriteId{};
  }
}

// The marks that were raised before an error are true, so they need no rollback.
Result<void> accept_swapped_shards(Transaction& txn, const ChunkLayout& before,
                                   ChunkLayout& after) {
  for (std::size_t role = 0; role < after.places.size(); ++role) {
    ShardPlace& place = after.places[role];
    const ShardPlace& old = before.places[role];
    const ShardReceipt receipt = std::exchange(place.receipt, {});
    const bool is_kept =
        !old.is_missing && place.node == old.node && place.write_id == old.write_id;
    if (!place.is_stored || place.is_missing || is_kept) continue;
    if (!accept_shard(txn, after, role, receipt))
      return make_error(ErrorCode::Conflict, "a drive has lost a new shard of the layout");
  }
  return {};
}

}  // namespace

Result<void> check_write_epoch(const Transaction& txn, std::uint64_t epoch) {
  if (epoch == 0 || epoch > txn.system.write_epoch())
    return refused("a write epoch that was not given out");
  if (txn.system.write_epoch() - epoch >= txn.system.limits().write_epochs())
    return make_error(ErrorCode::StaleEpoch, "write epoch");
  return {};
}

Result<std::vector<ChunkLayout>> new_layouts(
    Transaction& txn, const std::vector<ObjectPart>& parts,
    const google::protobuf::RepeatedPtrField<pb::Layout>& messages, std::uint64_t epoch,
    Required required) {
  std::vector<ChunkLayout> layouts;
  int next_message = 0;
  for (const ObjectPart& part : parts) {
    if (part.size_bytes > 0 && part.chunk_size_bytes == 0) return refused("a chunk size of zero");
    std::uint64_t left = part.stored_size_bytes();
    for (std::uint32_t i = 0; left > 0; ++i) {
      if (i == kChunksPerPartMax) return refused("too many chunks in a part");
      if (next_message == messages.size()) return refused("a chunk without a layout");
      PREDA_TRY(ChunkLayout layout, from_message(messages.at(next_message++)));
      const std::uint64_t expected = std::min<std::uint64_t>(left, part.chunk_size_bytes);
      const ChunkIndex index{part.part_number.value() * kChunksPerPartMax + i};
      if (layout.object_id != part.object_id || layout.chunk_index != index ||
          layout.size_bytes != expected || layout.generation != Generation{1})
        return refused("a layout that is not of its part");
      PREDA_CHECK(check_layout(txn, layout, epoch));
      PREDA_CHECK(check_ring_epoch(txn, layout));
      open_places(txn, layout);
      accept_new_shards(txn, layout);
      PREDA_CHECK(settle_drives(txn, layout));
      const auto missing = std::count_if(layout.places.begin(), layout.places.end(),
                                         [](const ShardPlace& place) { return place.is_missing; });
      if (layout.places.size() - static_cast<std::size_t>(missing) <
          required_shards(required, layout.rs))
        return make_error(Reason::below_write_quorum);
      if (txn.state.view().has(kLayouts, chunk_key(layout.object_id, layout.chunk_index)))
        return refused("an ObjectID that was used before");
      left -= expected;
      layouts.push_back(std::move(layout));
    }
  }
  if (next_message != messages.size()) return refused("layouts of no part");
  return layouts;
}

void put_new_layouts(Transaction& txn, const std::vector<ChunkLayout>& layouts) {
  for (const ChunkLayout& layout : layouts) {
    txn.state.put_layout(layout);
    count_layout(txn, layout, true);
    if (!is_current_epoch(txn.system, layout.ring_epoch.value())) unsettle_ring(txn);
    if (has_missing(layout)) update_repair(txn, layout, {});
    note_placement(txn, layout);
  }
}

// Nothing names these ids any more. One entry for all of them, whatever the number of chunks. Who
// reads inline bytes has them from the read that found the record, so nobody needs them any longer.
void release(Transaction& txn, const std::vector<ObjectPart>& parts) {
  pb::GarbageEntry entry;
  entry.set_since(txn.system.write_epoch());
  for (const ObjectPart& part : parts) {
    if (part.is_inline()) {
      txn.state.erase_inline(part.object_id);
      continue;
    }
    entry.add_object_ids(text_of(part.object_id));
    txn.state.view().put(kGarbage, keys::released(part.object_id), {});
    forget_placement(txn, part);
    if (txn.system.repair_pending() == 0) continue;
    for (const std::string& key : txn.state.chunk_keys(kRepair, part.object_id, kChunksPerPartMax))
      erase_repair(txn, key);
  }
  if (entry.object_ids_size() > 0) add_garbage(txn, std::move(entry));
}

Result<void> apply_report_damage(Transaction& txn, pb::ReportDamage& command) {
  for (const pb::DamagedShard& shard : command.shards()) {
    PREDA_TRY(const ObjectId object_id, object_id_from(shard.object_id()));
    const auto layout = txn.state.find_layout(object_id, ChunkIndex{shard.chunk_index()});
    if (!layout || txn.state.is_released(object_id)) continue;
    if (shard.role() >= layout->places.size() || !layout->places[shard.role()].is_stored) continue;
    update_repair(txn, *layout, {shard.role()});
  }
  return {};
}

Result<void> apply_swap_layout(Transaction& txn, pb::SwapLayout& command) {
  PREDA_TRY(ChunkLayout after, from_message(command.layout()));
  const auto before = txn.state.find_layout(after.object_id, after.chunk_index);
  if (!before || txn.state.is_released(after.object_id))
    return make_error(ErrorCode::NotFound, "layout");
  if (after.generation != next(before->generation))
    return make_error(ErrorCode::Conflict, "the layout's generation has moved on");
  PREDA_CHECK(check_write_epoch(txn, command.write_epoch()));
  after.write_epoch = WriteEpoch{command.write_epoch()};
  PREDA_CHECK(check_layout(txn, after, command.write_epoch()));
  PREDA_CHECK(settle_drives(txn, after));
  if (before->size_bytes != after.size_bytes || before->rs != after.rs ||
      before->pool != after.pool || before->crc64nvme != after.crc64nvme ||
      before->placement_hash != after.placement_hash)
    return refused("a swap that changes what the chunk is");
  for (std::size_t role = 0; role < after.places.size(); ++role) {
    const ShardPlace& place = after.places[role];
    const bool is_new =
        place.is_stored && !place.is_missing && place.write_id != before->places[role].write_id;
    if (is_new && is_closed(txn, place.node))
      return make_error(ErrorCode::Conflict, "a shard on a node that takes none any more");
  }
  PREDA_CHECK(accept_swapped_shards(txn, *before, after));
  count_layout(txn, *before, false);
  count_layout(txn, after, true);
  // A move that was planned under a ring that has since been replaced.
  if (after.ring_epoch != before->ring_epoch &&
      !is_current_epoch(txn.system, after.ring_epoch.value()))
    unsettle_ring(txn);
  txn.state.put_layout(after);
  release_replaced(txn, *before, after);
  note_placement(txn, after);
  if (txn.has_reached(feature::kStrictRepair)) {
    settle_reports(txn, *before, after, command);
  } else if (has_missing(after)) {
    update_repair(txn, after, {});
  } else {
    erase_repair(txn, chunk_key(after.object_id, after.chunk_index));
  }
  return {};
}

// A rejected swap is not rolled back. It has at most raised drive marks, which is safe.
Result<pb::SwapResults> apply_swap_layouts(Transaction& txn, pb::SwapLayouts& command) {
  if (command.swaps_size() > static_cast<int>(kSwapsMax)) return refused("too many swaps");
  pb::SwapResults results;
  for (pb::SwapLayout& swap : *command.mutable_swaps()) {
    const Result<void> swapped = apply_swap_layout(txn, swap);
    results.add_codes(swapped ? 0 : static_cast<std::uint32_t>(swapped.error().code) + 1);
  }
  return results;
}

// A done entry takes its layouts with it, kGarbageStep at a time, as many as the queue showed. What
// is left goes on under a new id, so that a repeat about the old one does nothing.
Result<void> apply_garbage_done(Transaction& txn, pb::GarbageDone& command) {
  StateView& view = txn.state.view();
  for (const std::uint64_t id : command.ids()) {
    auto entry = view.get_record<pb::GarbageEntry>(kGarbage, keys::garbage(id));
    if (!entry) continue;
    view.erase(kGarbage, keys::garbage(id));
    txn.system.set_garbage_pending(txn.system.garbage_pending() - 1);
    std::size_t room = kGarbageStep;
    pb::GarbageEntry rest;
    rest.set_since(entry->since());
    for (const std::string& bytes : entry->object_ids()) {
      const auto object_id = view.kept(object_id_from(bytes));
      if (!object_id) break;
      const auto chunks = txn.state.chunk_keys(kLayouts, *object_id, room + 1);
      for (std::size_t i = 0; i < std::min(room, chunks.size()); ++i) {
        const auto value = view.get(kLayouts, chunks[i]);
        const auto layout = value ? txn.state.decode_layout(chunks[i], *value) : std::nullopt;
        if (layout) count_layout(txn, *layout, false);
        view.erase(kLayouts, chunks[i]);
      }
      if (chunks.size() > room)
        rest.add_object_ids(bytes);
      else
        view.erase(kGarbage, keys::released(*object_id));
      room -= std::min(room, chunks.size());
    }
    if (rest.object_ids_size() > 0) add_garbage(txn, std::move(rest));
  }
  return {};
}

}  // namespace predastore::meta
