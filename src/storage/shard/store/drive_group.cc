// The part of DriveWriter that makes one group durable, and the files it goes to.
#include <algorithm>
#include <bit>
#include <cstring>

#include "env/blocking.h"
#include "env/huge_pages.h"
#include "shard/index/live_counts.h"
#include "shard/store/drive_writer.h"
#include "shard/store/group_payloads.h"
#include "shard/store/read_lease.h"

namespace predastore::shard {
namespace {

using segment::kRecordHeaderSizeBytes;
using segment::RecordHeader;
using segment::RecordKind;

constexpr std::uint64_t kGroupMaxBytes = 4 * 1024 * 1024;
constexpr std::size_t kGroupMemoryMinBytes = 256 * 1024;

void add_dead(std::vector<ShardFileId>& dead, ShardFileId file_id) {
  if (std::ranges::find(dead, file_id) == dead.end()) dead.push_back(file_id);
}

}  // namespace

// ---- groups

bool DriveWriter::fits(std::uint64_t group_bytes, std::uint64_t group_records) const {
  PREDA_ASSERT(open_.has_value());
  if (open_->footer.totals().record_count == 0 && group_records == 1) return true;
  const std::uint64_t begin = std::max<std::uint64_t>(open_->end_bytes, kFileHeaderSizeBytes);
  const std::uint64_t footer_bytes = open_->footer.size_bytes(group_records);
  return footer_bytes <= kFooterMaxBytes &&
         round_up_to_block(begin + group_bytes) + footer_bytes <= open_->size_max_bytes;
}

DriveWriter::Group DriveWriter::take_group() {
  Group group;
  group.reserve(std::min<std::size_t>(queue_.size(), kGroupMaxBytes / kSegmentSizeBytes));
  std::uint64_t size_bytes = 0;
  while (!queue_.empty()) {
    const std::uint64_t record_bytes = queue_.front().header.record_size_bytes();
    if (!group.empty() && size_bytes + record_bytes > kGroupMaxBytes) break;
    if (!group.empty() && open_ && !fits(size_bytes + record_bytes, group.size() + 1)) break;
    size_bytes += record_bytes;
    account_removal(queue_.front());
    group.push_back(Placed{std::move(queue_.front()), false, Result<void>{}});
    queue_.pop_front();
  }
  return group;
}

// What the index holds of the keys that the group's decisions are about.
Task<Result<DriveWriter::KeyStates>> DriveWriter::look_up(const Group& group) {
  KeyStates states;
  for (const Placed& placed : group) {
    if (placed.record.decision) states.try_emplace(placed.record.header.key);
  }
  if (states.empty()) co_return states;
  auto look = [index = index_, states = std::move(states)]() mutable -> Result<KeyStates> {
    for (auto& [key, state] : states) {
      const std::string encoded = encode_shard_key(key);
      PREDA_TRY(const auto value, index->get(kShardFamily, encoded));
      if (value) {
        PREDA_TRY(state.held, decode_entry(*value));
      }
      PREDA_TRY(const auto dead, index->get(kDeadFamily, encoded));
      if (dead) {
        PREDA_TRY(state.dead, decode_dead(*dead));
      }
    }
    return std::move(states);
  };
  co_return co_await run_blocking(env_.blocking, std::move(look));
}

// Takes out what must not be written.
void DriveWriter::refuse_conflicts(Group& group, const KeyStates& states) const {
  HeldTries held;
  for (const auto& [key, state] : states) {
    if (state.held) held[key] = HeldTry{state.held->stamp.generation, state.held->stamp.write_id};
  }
  for (Placed& placed : group) decide(placed, held);
}

void DriveWriter::decide(Placed& placed, std::map<ShardKey, std::optional<HeldTry>>& held) const {
  const RecordHeader& header = placed.record.header;
  placed.is_refused = false;  // a group is decided again if it has a damaged segment
  placed.outcome = {};
  const auto refuse = [&placed](Result<void> outcome) {
    placed.is_refused = true;
    placed.outcome = std::move(outcome);
  };
  if (header.kind == RecordKind::tombstone) {
    std::optional<HeldTry>& current = held[header.key];
    if (!current || !is_taken(*current, header)) return refuse({});  // nothing to delete
    current.reset();
    return;
  }
  const ShardTry& attempt = *placed.record.attempt;
  if (attempt.error) return refuse(*attempt.error);
  if (header.kind == RecordKind::segment) return;
  for (const Extent& extent : attempt.extents) {
    if (abandoned_.contains(extent.file_id) || lost_.contains(extent.file_id))
      return refuse(make_error(ErrorCode::Io, "failed to write a shard file"));
  }
  placed.record.attempt->stored_instead = WriteId{};
  std::optional<HeldTry>& current = held[header.key];
  if (current && current->generation > header.generation)
    return refuse(make_error(ErrorCode::Conflict, "a higher generation is stored"));
  const bool is_another =
      current && current->generation == header.generation && current->write_id != header.write_id;
  if (attempt.yields && is_another) {
    placed.record.attempt->stored_instead = current->write_id;
    return refuse({});
  }
  current = HeldTry{header.generation, header.write_id};
}

MutableByteSpan DriveWriter::group_memory(std::size_t size_bytes) {
  if (memory_ == nullptr || memory_.use_count() > 1 || memory_bytes_ < size_bytes) {
    // Twice as much each time, so that a drive soon has what its largest group needs and keeps it.
    memory_bytes_ = std::bit_ceil(std::max(size_bytes, kGroupMemoryMinBytes));
    memory_ = allocate_resident(memory_bytes_);
  }
  return {static_cast<std::byte*>(memory_.get()), size_bytes};
}

// Assigns offsets and sequence numbers, and returns the group's buffer with everything but the
// payloads; empty if no record is written. The group starts at a block boundary, so that no durable
// block is rewritten.
Buffer DriveWriter::lay_out(Group& group, GroupPayloads& payloads) {
  const std::uint64_t base = open_->end_bytes;
  std::uint64_t at = base == 0 ? kFileHeaderSizeBytes : 0;
  std::uint64_t size_bytes = 0;
  for (const Placed& placed : group) {
    if (!placed.is_refused) size_bytes += placed.record.header.record_size_bytes();
  }
  if (size_bytes == 0) return Buffer{};
  const MutableByteSpan out = group_memory(round_up_to_block(at + size_bytes));
  if (base == 0) {
    const std::string header = encode_file_header(
        {options_->cluster, options_->node, options_->drive, open_->id, open_->size_max_bytes});
    std::memcpy(out.data(), header.data(), header.size());
  }
  payloads.payloads.reserve(group.size());
  for (std::size_t i = 0; i < group.size(); ++i) {
    if (group[i].is_refused) continue;
    RecordHeader& header = group[i].record.header;
    header.file_id = open_->id;
    header.own_offset_bytes = base + at;
    header.sequence = Sequence{next_sequence_++};
    segment::encode_record_header(header, out.subspan(at, kRecordHeaderSizeBytes));
    if (header.kind == RecordKind::segment)
      payloads.payloads.push_back(
          {i, header, std::move(group[i].record.payload),
           out.subspan(at + kRecordHeaderSizeBytes, header.stored_size_bytes)});
    at += header.record_size_bytes();
  }
  std::memset(out.data() + at, 0, out.size() - at);
  return Buffer{memory_, out};
}

// A damaged segment fails its shard before anything is written. Other decisions may depend on that
// shard's commit, so the group is then decided again.
Task<Result<void>> DriveWriter::store_group(Group& group, const KeyStates& states) {
  const std::shared_ptr<File> file = open_->file;
  const std::uint64_t first_sequence = next_sequence_;
  for (;;) {
    refuse_conflicts(group, states);
    const auto payloads = std::make_shared<GroupPayloads>();
    const Buffer bytes = lay_out(group, *payloads);
    if (bytes.empty()) co_return Result<void>{};
    const bool has_decisions = std::ranges::any_of(
        group, [](const Placed& placed) { return !placed.is_refused && placed.record.decision; });
    // With all before it durable, a small shard takes one step of the disk and not two.
    const bool is_at_once = has_decisions && open_->durable_end_bytes == open_->end_bytes;
    PreparedWrite request{open_->end_bytes, bytes, is_at_once,
                          [payloads] { return payloads->copy(); }};
    const Result<void> written = co_await file->write_prepared(std::move(request));
    // After any other error, a thread that hangs may still be using `payloads`.
    if (!written && written.error().code == ErrorCode::Corruption && payloads->damaged_position) {
      group[*payloads->damaged_position].record.attempt->error = written.error();
      for (GroupPayloads::Payload& payload : payloads->payloads)
        group[payload.position].record.payload = std::move(payload.source);
      next_sequence_ = first_sequence;
      continue;
    }
    if (!written) co_return written;
    note_written(group, bytes);
    if (!has_decisions) co_return Result<void>{};
    if (!is_at_once) {
      PREDA_CO_CHECK(co_await file->sync());
    }
    ++counters_.sync_count;
    synced_at_ = env_.clock.now();
    open_->durable_end_bytes = open_->end_bytes;
    note_durable({open_->id, open_->end_bytes, open_->end_bytes - bytes.size()});
    co_return Result<void>{};
  }
}

void DriveWriter::note_written(const Group& group, ByteSpan bytes) {
  for (const Placed& placed : group) {
    if (placed.is_refused) continue;
    const RecordHeader& header = placed.record.header;
    const std::uint64_t at = header.own_offset_bytes - open_->end_bytes;
    open_->footer.add(header, bytes.subspan(at, kRecordHeaderSizeBytes));
    if (header.kind != RecordKind::segment) continue;
    add_segment(placed.record.attempt->extents, header);
    placed.record.attempt->uncommitted_bytes += header.record_size_bytes();
  }
  open_->end_bytes += bytes.size();
  usage_.set_size(open_->id, open_->end_bytes);
  used_bytes_ += bytes.size();
  counters_.written_bytes += bytes.size();
  ++counters_.group_count;
}

Task<Result<void>> DriveWriter::update_index(const Group& group, KeyStates states) {
  Sequence last = last_decision_;
  std::set<ShardKey> changed;
  LiveChanges live;
  const auto kill = [this, &live](KeyState& state) {
    if (!state.held) return;
    usage_.subtract(*state.held);
    live.subtract(*state.held);
    add_dead(state.dead, state.held->commit_file_id);
    state.held.reset();
  };
  for (const Placed& placed : group) {
    if (placed.is_refused || !placed.record.decision) continue;
    const RecordHeader& header = placed.record.header;
    last = std::max(last, header.sequence);
    KeyState& state = states[header.key];
    changed.insert(header.key);
    kill(state);
    if (header.kind == RecordKind::tombstone) continue;
    const ShardTry& attempt = *placed.record.attempt;
    state.held = IndexEntry{attempt.stamp,
                            header.sequence,
                            header.file_id,
                            attempt.segment_count,
                            attempt.logical_size_bytes,
                            attempt.crc32,
                            attempt.extents};
    usage_.add(*state.held);
    live.add(*state.held);
    placed.record.attempt->uncommitted_bytes = 0;
  }
  if (changed.empty()) co_return Result<void>{};
  kv::Batch batch;
  for (const ShardKey& key : changed) {
    const KeyState& state = states[key];
    const std::string encoded = encode_shard_key(key);
    if (state.held) {
      batch.put(kShardFamily, encoded, encode_entry(*state.held));
    } else {
      batch.erase(kShardFamily, encoded);
    }
    if (!state.dead.empty()) batch.put(kDeadFamily, encoded, encode_dead(state.dead));
  }
  if (is_index_doubtful_) {
    batch.erase(kStateFamily, std::string{kStateKey});
  } else {
    put_state(batch, {options_->drive, last});
    put_live_mark(batch, last);
  }
  position_.sequence = last;  // before a lookup can find the shards
  auto write = [index = index_, batch = std::move(batch), live = std::move(live)]() mutable {
    return live.write_with(*index, batch);
  };
  PREDA_CO_CHECK(co_await run_blocking(env_.blocking, std::move(write)));
  for (const ShardKey& key : changed) readers_->revoke(key);
  last_decision_ = last;
  note_garbage();
  co_return Result<void>{};
}

// The group failed, but its commit records may be in the file all the same: a tombstone that is
// written for one of their keys later must outlive the file.
Task<void> DriveWriter::note_failed_commits(const Group& group, KeyStates states,
                                            ShardFileId file_id) {
  if (!usage_.contains(file_id)) co_return;
  kv::Batch batch;
  for (const Placed& placed : group) {
    const RecordHeader& header = placed.record.header;
    if (placed.is_refused || header.kind != RecordKind::commit) continue;
    std::vector<ShardFileId>& dead = states[header.key].dead;
    add_dead(dead, file_id);
    batch.put(kDeadFamily, encode_shard_key(header.key), encode_dead(dead));
  }
  if (batch.empty()) co_return;
  auto write = [index = index_, batch = std::move(batch)] { return index->write(batch); };
  const auto written = co_await run_blocking(env_.blocking, std::move(write));
  if (!written) fail_index(written.error());
}

// A record that was not written because of another one is as durable as that, which may be of the
// same group.
void DriveWriter::answer(Group& group, const Result<void>& result) {
  for (Placed& placed : group) {
    const Result<void>& outcome = placed.is_refused && !placed.outcome ? placed.outcome : result;
    if (!outcome && placed.record.attempt && !placed.record.attempt->error)
      placed.record.attempt->error = outcome.error();
    if (!placed.record.decision) continue;
    placed.record.decision->result = outcome;
    placed.record.decision->changed.notify_all();
  }
}

// ---- files

Task<Result<void>> DriveWriter::ensure_room() {
  PREDA_ASSERT(!queue_.empty());
  if (open_ && open_->is_damaged && open_->end_bytes == 0) co_await abandon_file();
  if (open_ && (open_->is_damaged || !fits(queue_.front().header.record_size_bytes(), 1))) {
    const auto sealed = co_await seal_file();
    if (!sealed) note_error(sealed.error());
    if (!sealed)
      co_await abandon_file();  // what its shards have in it is lost to them; this group goes to a
                                // new one
  }
  if (!open_) {
    PREDA_CO_CHECK(co_await begin_file());
  }
  co_return Result<void>{};
}

Task<Result<void>> DriveWriter::begin_file() {
  PREDA_CO_CHECK(co_await refresh_capacity());
  ShardFileId id{env_.random.next_u64()};
  const std::string directory = options_->directory + "/shards";
  const FileMode mode{
      .write = true, .create = true, .exclusive = true, .direct = options_->direct_io};
  PREDA_CO_TRY(auto file, co_await env_.files.open(directory + "/" + shard_file_name(id), mode));
  PREDA_CO_CHECK(co_await env_.files.sync_directory(directory));
  OpenFile opened;
  opened.id = id;
  opened.size_max_bytes = limits_.file_bytes;
  opened.file = std::move(file);
  open_ = std::move(opened);
  usage_.set_size(id, 0);
  ++counters_.shard_file_count;
  co_return Result<void>{};
}

Task<Result<void>> DriveWriter::seal_file() {
  const std::string bytes = open_->footer.encode(open_->id, open_->end_bytes);
  MutableBuffer aligned = MutableBuffer::aligned(bytes.size());
  std::memcpy(aligned.data(), bytes.data(), bytes.size());
  PREDA_CO_CHECK(
      co_await open_->file->write(open_->end_bytes, BufferChain{std::move(aligned).freeze()}));
  PREDA_CO_CHECK(co_await open_->file->sync());
  ++counters_.sync_count;
  used_bytes_ += bytes.size();
  counters_.written_bytes += bytes.size();
  usage_.set_size(open_->id, open_->end_bytes + bytes.size());
  // Before compaction can select the file, because compaction erases the row.
  co_await record_sealed_file(open_->end_bytes + bytes.size());
  usage_.seal(open_->id);
  open_.reset();
  co_return Result<void>{};
}

// The row and the list are one batch, after all batches of the file's groups. So in any prefix of
// the index's batches, a later commit has its segments in listed files or in files without a row.
// An error is harmless: the file then has no row.
Task<void> DriveWriter::record_sealed_file(std::uint64_t size_bytes) {
  if (failed_) co_return;  // the index may lack decisions of this file
  kv::Batch batch;
  put_sealed_file(batch, open_->id, row_of(size_bytes, open_->footer.totals()));
  put_open_shard_files(batch, files_of_open_shards());
  LiveChanges live;
  live.include(open_->id);
  auto write = [index = index_, batch = std::move(batch), live = std::move(live)]() mutable {
    return live.write_with(*index, batch);
  };
  (void)co_await run_blocking(env_.blocking, std::move(write));
  ++unflushed_file_count_;
  file_sealed_.notify_all();
}

// Nothing more is written to the file. What was acknowledged in it stays readable; what was not
// fails, now or at its commit.
Task<void> DriveWriter::abandon_file() {
  ++counters_.abandoned_file_count;
  const ShardFileId id = open_->id;
  const bool is_needed = open_->durable_end_bytes > 0;
  const std::uint64_t size_bytes = open_->end_bytes;
  const std::uint64_t durable_bytes = open_->durable_end_bytes;
  const std::shared_ptr<File> file = open_->file;
  abandoned_.insert(id);
  open_.reset();
  // After a failed sync the page cache may hold what the drive does not, and call it clean. The
  // next recovery must not find it there, serve it, and lose it with the power.
  if (is_needed) {
    const auto cut = co_await file->truncate(durable_bytes);
    if (cut) {
      used_bytes_ -= size_bytes - durable_bytes;
      // Later decisions ignore the failed ones, so a power cut must not restore them. The caller
      // has already counted an error against the drive.
      (void)co_await file->sync();
    }
  }
  if (!is_needed) {  // a full drive must not fill with files that hold nothing
    const auto removed =
        co_await env_.files.remove(options_->directory + "/shards/" + shard_file_name(id));
    if (removed) {
      used_bytes_ -= size_bytes;
      usage_.forget(id);
      --counters_.shard_file_count;
    }
  }
  (void)co_await refresh_capacity();
}

Task<Result<void>> DriveWriter::finish() {
  PREDA_ASSERT(queue_.empty());
  if (is_index_doubtful_) co_await doubt_index();
  if (!open_) co_return Result<void>{};
  if (open_->end_bytes == 0) {
    co_await abandon_file();
    co_return Result<void>{};
  }
  Result<void> sealed = co_await seal_file();
  open_.reset();  // a failed disk must be unmountable
  co_return sealed;
}

}  // namespace predastore::shard
