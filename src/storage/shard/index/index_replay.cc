#include "shard/index/index_replay.h"

#include <algorithm>
#include <array>

#include "base/codec.h"
#include "shard/index/run_history.h"

namespace predastore::shard {
namespace {

using segment::RecordHeader;
using segment::RecordKind;

constexpr std::size_t kBatchMax = 1000;

// Shard by shard; which record of a shard comes first does not matter.
std::string scratch_key(const RecordHeader& record) {
  Encoder encoder;
  encoder.raw(as_bytes(encode_shard_key(record.key)));
  encoder.be(record.file_id.value()).be(record.own_offset_bytes);
  return std::move(encoder).take();
}

std::string scratch_value(const RecordHeader& record) {
  std::array<std::byte, segment::kRecordHeaderSizeBytes> bytes;
  segment::encode_record_header(record, bytes);
  return std::string(as_text(bytes));
}

// One by one: RocksDB's scans cannot be trusted with range deletions (kv/rocks_store.cc).
Result<void> erase_all(kv::KeyValueStore& index, kv::Family family) {
  const auto entries = index.iterate(family);
  kv::Batch batch;
  for (entries->seek({}); entries->valid(); entries->next()) {
    batch.erase(family, std::string{entries->key()});
    if (batch.operations().size() < kBatchMax) continue;
    PREDA_CHECK(index.write(batch));
    batch = kv::Batch{};
  }
  PREDA_CHECK(entries->status());
  return batch.empty() ? Result<void>{} : index.write(batch);
}

}  // namespace

Result<void> IndexReplay::clear() {
  // The state family has the mark, so it goes first of all.
  for (const kv::Family family : {kStateFamily, kShardFamily, kDeadFamily, kReplayFamily}) {
    PREDA_CHECK(erase_all(index_, family));
  }
  return {};
}

Result<void> IndexReplay::resume(Sequence mark) {
  mark_ = mark;
  PREDA_TRY(has_live_counts_, has_live_mark(index_, mark));
  return erase_all(index_, kReplayFamily);
}

Result<void> IndexReplay::add(const std::vector<RecordHeader>& records) {
  kv::Batch batch;
  for (const RecordHeader& record : records) {
    if (complete_after_ && record.sequence > *complete_after_) {
      if (added_.empty() || next(added_.back().second) != record.sequence)
        added_.emplace_back(record.sequence, record.sequence);
      added_.back().second = record.sequence;
    }
    batch.put(kReplayFamily, scratch_key(record), scratch_value(record));
    if (batch.operations().size() < kBatchMax) continue;
    PREDA_CHECK(index_.write(batch));
    batch = kv::Batch{};
  }
  return batch.empty() ? Result<void>{} : index_.write(batch);
}

Result<void> IndexReplay::finish(Sequence last_decision) {
  const auto scratch = index_.iterate(kReplayFamily);
  kv::Batch batch;
  Records records;
  for (scratch->seek({}); scratch->valid(); scratch->next()) {
    PREDA_TRY(const RecordHeader record, segment::decode_record_header(as_bytes(scratch->value())));
    if (!records.empty() && records.front().key != record.key) {
      PREDA_CHECK(decide(records, batch));
      records.clear();
    }
    records.push_back(record);
    batch.erase(kReplayFamily, std::string{scratch->key()});
    if (batch.operations().size() < kBatchMax) continue;
    PREDA_CHECK(live_.write_with(index_, batch));
  }
  PREDA_CHECK(scratch->status());
  PREDA_CHECK(decide(records, batch));
  PREDA_CHECK(live_.write_with(index_, batch));
  kv::Batch mark;
  put_state(mark, {drive_, last_decision});
  if (has_live_counts_) put_live_mark(mark, last_decision);
  if (complete_after_) cut_last_run(index_, last_complete(), mark);
  PREDA_CHECK(index_.write(mark));
  return index_.flush();
}

// The sequences of a run are consecutive. A torn write leaves a gap only after the last
// acknowledged decision; a lost file or a damaged record can leave one before it.
Sequence IndexReplay::last_complete() const {
  auto ranges = added_;
  std::ranges::sort(ranges);
  Sequence last = std::max(complete_after_.value_or(Sequence{}), get_run_start(index_));
  for (const auto& [from, to] : ranges) {
    if (from <= next(last)) last = std::max(last, to);
  }
  return first_broken_ ? std::min(last, Sequence{first_broken_->value() - 1}) : last;
}

Result<IndexReplay::KeyState> IndexReplay::stored_state(const std::string& key) const {
  KeyState state;
  if (!mark_) return state;
  PREDA_TRY(const auto entry, index_.get(kShardFamily, key));
  if (entry) {
    PREDA_TRY(state.held, decode_entry(*entry));
  }
  PREDA_TRY(const auto dead, index_.get(kDeadFamily, key));
  if (dead) {
    PREDA_TRY(state.dead, decode_dead(*dead));
  }
  return state;
}

// All records of one shard.
Result<void> IndexReplay::decide(const Records& records, kv::Batch& batch) {
  std::vector<const RecordHeader*> decisions;
  for (const RecordHeader& record : records) {
    if (record.kind != RecordKind::segment) decisions.push_back(&record);
  }
  if (decisions.empty()) return {};
  std::ranges::stable_sort(decisions, {}, [](const RecordHeader* r) { return r->sequence; });

  const std::string key = encode_shard_key(decisions.front()->key);
  PREDA_TRY(KeyState state, stored_state(key));
  const std::optional<IndexEntry> held = apply(state.held, decisions, records);
  // The interrupted replay that stored this entry may have been one of an older release.
  if (mark_ && state.held && state.held->sequence > *mark_) has_live_counts_ = false;
  if (has_live_counts_ && state.held) live_.subtract(*state.held);
  if (has_live_counts_ && held) live_.add(*held);
  const auto note_commit = [&](Sequence sequence, ShardFileId file_id) {
    const bool is_live = held && held->sequence == sequence && held->commit_file_id == file_id;
    if (!is_live && std::ranges::find(state.dead, file_id) == state.dead.end())
      state.dead.push_back(file_id);
  };
  if (state.held) note_commit(state.held->sequence, state.held->commit_file_id);
  for (const RecordHeader* decision : decisions) {
    if (decision->kind == RecordKind::commit) note_commit(decision->sequence, decision->file_id);
  }
  if (held) {
    batch.put(kShardFamily, key, encode_entry(*held));
  } else if (state.held) {
    batch.erase(kShardFamily, key);
  }
  if (!state.dead.empty()) batch.put(kDeadFamily, key, encode_dead(state.dead));
  return {};
}

// The entry that results from `held` and the decisions that the index lacks.
std::optional<IndexEntry> IndexReplay::apply(std::optional<IndexEntry> held,
                                             const std::vector<const RecordHeader*>& decisions,
                                             const Records& records) {
  // An interrupted replay may have stored an entry beyond the mark.
  const Sequence applied = std::max(mark_.value_or(Sequence{}), held ? held->sequence : Sequence{});
  const RecordHeader* broken = nullptr;  // the commit that would be held if it were whole
  for (const RecordHeader* decision : decisions) {
    if (mark_ && decision->sequence <= applied) continue;
    const std::optional<Generation> generation =
        held ? std::optional{held->stamp.generation} : std::nullopt;
    if (decision->kind == RecordKind::tombstone) {
      // It was written because it took what was held then, whichever try that was.
      if (generation && *generation <= decision->generation) held.reset();
      if (broken != nullptr && broken->generation <= decision->generation) broken = nullptr;
      continue;
    }
    if (held && held->sequence == decision->sequence) continue;  // a copy
    if (generation && *generation > decision->generation) continue;
    auto entry = entry_of(*decision, records);
    if (entry) {
      held = std::move(entry);
      broken = nullptr;
    } else if (broken == nullptr || broken->generation <= decision->generation) {
      broken = decision;
    }
  }
  if (broken != nullptr) {
    first_broken_ = std::min(first_broken_.value_or(broken->sequence), broken->sequence);
    damage_.push_back({drive_, broken->key, broken->write_id, broken->file_id,
                       broken->own_offset_bytes, "segments of a committed shard are missing"});
  }
  return held;
}

// None: segments are missing or are not those that were committed.
std::optional<IndexEntry> IndexReplay::entry_of(const RecordHeader& commit,
                                                const Records& records) const {
  std::map<std::uint32_t, const RecordHeader*> segments;
  for (const RecordHeader& record : records) {
    if (record.kind == RecordKind::segment && record.write_id == commit.write_id)
      segments.emplace(record.segment_index.value(), &record);
  }
  const std::uint32_t count = commit.segment_index.value();
  if (segments.size() < count) return std::nullopt;
  IndexEntry entry;
  entry.stamp = {commit.write_id, commit.generation, commit.write_epoch, commit.incarnation};
  entry.sequence = commit.sequence;
  entry.commit_file_id = commit.file_id;
  entry.segment_count = count;
  std::uint32_t expected = 0;
  for (const auto& [segment_index, record] : segments) {
    if (expected == count) break;
    if (segment_index != expected++) return std::nullopt;
    add_segment(entry.extents, *record);
    entry.logical_size_bytes += record->logical_size_bytes;
    entry.commit_crc32 = segment::extend_commit_crc(entry.commit_crc32, record->payload_crc32);
  }
  if (entry.logical_size_bytes != commit.logical_size_bytes ||
      entry.commit_crc32 != commit.payload_crc32)
    return std::nullopt;
  return entry;
}

}  // namespace predastore::shard
