#include "shard/store/drive_writer.h"

#include <algorithm>
#include <cstring>

#include "env/blocking.h"
#include "segment/codec.h"
#include "shard/store/read_lease.h"
#include "telemetry/log.h"

namespace predastore::shard {
namespace {

using segment::kRecordHeaderSizeBytes;
using segment::RecordHeader;
using segment::RecordKind;

// A hard disk reads a run in about the time of a seek. The last run of a shard is shorter.
constexpr std::uint64_t kRunBytes = 2 * 1024 * 1024;
constexpr std::uint64_t kWriteMinBytes = 256 * 1024;

class DriveShardWriter final : public ShardWriter {
 public:
  DriveShardWriter(std::shared_ptr<DriveWriter> drive, std::shared_ptr<ShardTry> attempt)
      : drive_(std::move(drive)), attempt_(std::move(attempt)) {
    drive_->begin(attempt_);
  }
  ~DriveShardWriter() override { drive_->purge(attempt_); }

  Task<Result<void>> append(std::vector<Segment> segments, Instant deadline) override {
    auto drive = drive_;
    auto attempt = attempt_;
    for (Segment& segment : segments) {
      PREDA_CO_CHECK(co_await drive->append(attempt, std::move(segment), deadline));
    }
    co_return Result<void>{};
  }
  Task<Result<void>> commit(Instant deadline) override {
    return drive_->commit(attempt_, deadline);
  }
  Task<Result<WriteId>> commit_unless_stored(Instant deadline) override {
    return drive_->commit_unless_stored(attempt_, deadline);
  }
  ShardReceipt receipt() const override { return attempt_->receipt; }

 private:
  std::shared_ptr<DriveWriter> drive_;
  std::shared_ptr<ShardTry> attempt_;
};

}  // namespace

DriveWriter::DriveWriter(Environment env, std::shared_ptr<const ShardStoreOptions> options,
                         std::shared_ptr<kv::KeyValueStore> index,
                         std::shared_ptr<DriveReaders> readers, Start start)
    : env_(env),
      options_(std::move(options)),
      index_(std::move(index)),
      readers_(std::move(readers)),
      budget_(env.clock, options_->write_budget_bytes),
      work_(env.clock),
      file_sealed_(env.clock),
      compaction_wanted_(env.clock),
      space_changed_(env.clock),
      next_sequence_(start.first_sequence()),
      last_decision_(start.last_decision),
      position_{start.run, start.last_decision},
      used_bytes_(start.used_bytes),
      index_lock_(env.clock, 1),
      usage_(std::move(start.usage)),
      newest_files_(std::move(start.newest_files)) {
  counters_.shard_file_count = usage_.file_count();
  if (!newest_files_.empty()) expected_end_ = newest_files_.back();
}

std::unique_ptr<ShardWriter> make_shard_writer(std::shared_ptr<DriveWriter> drive,
                                               std::shared_ptr<ShardTry> attempt) {
  return std::make_unique<DriveShardWriter>(std::move(drive), std::move(attempt));
}

Task<void> DriveWriter::run() {
  for (;;) {
    while (queue_.empty()) {
      if (stopping_) co_return;
      co_await work_.wait();
    }
    co_await write_next();
  }
}

// A failed flush only lengthens the replay. If the index has failed, the next group notices.
Task<void> DriveWriter::run_index_flushes() {
  while (!stopping_) {
    if (failed_ || unflushed_file_count_ < options_->files_per_index_flush) {
      co_await file_sealed_.wait();
      continue;
    }
    unflushed_file_count_ = 0;
    auto flush = [index = index_] { return index->flush(); };
    (void)co_await run_blocking(env_.blocking, std::move(flush));
  }
}

void DriveWriter::stop() {
  stopping_ = true;
  runs_.release_oldest(0, queue_);
  file_sealed_.notify_all();
  space_changed_.notify_all();
  work_.notify_all();
}

Task<void> DriveWriter::write_next() {
  Result<void> room = available();
  if (room) {
    room = co_await ensure_room();
    if (!room) note_error(room.error());
  }
  Group group = take_group();
  if (!room) {
    answer(group, room);
    co_return;
  }
  (void)co_await index_lock_.acquire(1, kNever);
  const SemaphoreHold lock{index_lock_, 1};
  co_await write_group(group);
}

Task<void> DriveWriter::write_group(Group& group) {
  auto states = co_await look_up(group);
  if (!states) {
    fail_index(states.error());
    co_await doubt_index();
    answer(group, make_error(ErrorCode::Unavailable, "the drive's index cannot be read"));
    co_return;
  }
  const auto stored = co_await store_group(group, *states);
  if (!stored) {
    note_error(stored.error());
    const ShardFileId file_id = open_->id;
    co_await abandon_file();
    co_await note_failed_commits(group, std::move(*states), file_id);
    answer(group, stored);
    co_return;
  }
  const auto updated = co_await update_index(group, std::move(*states));
  if (!updated) fail_index(updated.error());
  answer(group, updated);
}

// ---- what others ask for

void DriveWriter::fail_index(Error error) {
  if (failed_ && (!is_read_only() || error.code == ErrorCode::NoSpace)) return;
  if (error.code == ErrorCode::NoSpace)
    telemetry::log_error("failed to write the index of a drive; serving reads until space is freed",
                         {{"directory", options_->directory}, {"error", error.to_string()}});
  failed_ = std::move(error);
  readers_->revoke_all();
  space_changed_.notify_all();
}

Result<void> DriveWriter::available() const {
  if (is_read_only())
    return make_error(ErrorCode::NoSpace, "the drive is read-only until its file system has space");
  if (failed_)
    return make_error(ErrorCode::Unavailable, "the drive has failed: " + failed_->to_string());
  return {};
}

// A full disk is no fault of the drive.
void DriveWriter::note_error(const Error& error) {
  if (error.code != ErrorCode::Io) return;
  ++counters_.write_error_count;
  if (options_->on_drive_error) options_->on_drive_error(DriveErrorKind::write, error);
}

Result<void> DriveWriter::check_segment(const ShardTry& attempt, const Segment& segment) {
  if (attempt.is_closed || segment.index.value() != attempt.segment_count ||
      attempt.segment_count >= kShardSegmentsMax) {
    return make_error(ErrorCode::InvalidArgument, "segment out of sequence");
  }
  const bool is_sized = segment.logical_size_bytes > 0 &&
                        segment.logical_size_bytes <= kSegmentSizeBytes &&
                        !segment.stored.empty() && segment.stored.size() <= kSegmentSizeBytes &&
                        (segment.codec != 0 || segment.stored.size() == segment.logical_size_bytes);
  if (!is_sized || !segment::is_known_codec(segment.codec))
    return make_error(ErrorCode::InvalidArgument, "invalid segment size or codec");
  return {};
}

Task<Result<void>> DriveWriter::append(std::shared_ptr<ShardTry> attempt, Segment segment,
                                       Instant deadline) {
  const auto fail = [&attempt](Error error) {
    attempt->error = error;
    return Result<void>{std::move(error)};
  };
  PREDA_CO_CHECK(available());
  if (attempt->error) co_return *attempt->error;
  if (stopping_) co_return make_error(ErrorCode::Unavailable, "the drive is being closed");
  const auto checked = check_segment(*attempt, segment);
  if (!checked) co_return fail(checked.error());
  const std::uint64_t size_bytes = kRecordHeaderSizeBytes + segment.stored.size();
  Result<void> admitted;
  if (!has_room()) admitted = co_await wait_for_room(attempt, deadline);
  if (!admitted) co_return fail(admitted.error());
  if (!attempt->window.try_acquire(size_bytes))
    admitted = co_await attempt->window.acquire(size_bytes, deadline);
  if (!admitted) co_return fail(admitted.error());
  SemaphoreHold window{attempt->window, size_bytes};
  if (!budget_.try_acquire(size_bytes)) admitted = co_await budget_.acquire(size_bytes, deadline);
  if (!admitted) co_return fail(admitted.error());
  SemaphoreHold budget{budget_, size_bytes};
  if (attempt->error) co_return *attempt->error;
  if (stopping_ || failed_)
    co_return fail(make_error(ErrorCode::Unavailable, "the drive is being closed"));
  if (attempt->is_closed || segment.index.value() != attempt->segment_count) {
    co_return fail(
        make_error(ErrorCode::InvalidArgument, "concurrent segment writes to one shard"));
  }
  QueuedRecord record;
  record.header.kind = RecordKind::segment;
  record.header.codec = segment.codec;
  record.header.segment_index = segment.index;
  record.header.logical_size_bytes = segment.logical_size_bytes;
  record.header.stored_size_bytes = static_cast<std::uint32_t>(segment.stored.size());
  record.header.payload_crc32 = segment.crc32;
  record.payload = std::move(segment.stored);
  record.attempt = attempt;
  record.window = std::move(window);
  record.budget = std::move(budget);
  ++attempt->segment_count;
  attempt->logical_size_bytes += segment.logical_size_bytes;
  attempt->crc32 = segment::extend_commit_crc(attempt->crc32, segment.crc32);
  enqueue(std::move(record));
  co_return Result<void>{};
}

Task<Result<void>> DriveWriter::commit(std::shared_ptr<ShardTry> attempt, Instant deadline) {
  PREDA_CO_CHECK(available());
  if (attempt->error) co_return *attempt->error;
  if (stopping_) co_return make_error(ErrorCode::Unavailable, "the drive is being closed");
  if (attempt->is_closed)
    co_return make_error(ErrorCode::InvalidArgument, "the shard is already committed");
  attempt->is_closed = true;
  QueuedRecord record;
  record.header.kind = RecordKind::commit;
  record.header.segment_index = SegmentIndex{attempt->segment_count};
  record.header.logical_size_bytes = attempt->logical_size_bytes;
  record.header.payload_crc32 = attempt->crc32;
  record.attempt = attempt;
  record.decision = std::make_shared<Decision>(env_.clock);
  auto decision = record.decision;
  enqueue(std::move(record));
  PREDA_CO_CHECK(co_await await_decision(std::move(decision), deadline));
  attempt->receipt = position_;
  if (options_->on_receipt && attempt->stored_instead == WriteId{})
    options_->on_receipt(attempt->key, attempt->stamp.write_id);
  co_return Result<void>{};
}

Task<Result<WriteId>> DriveWriter::commit_unless_stored(std::shared_ptr<ShardTry> attempt,
                                                        Instant deadline) {
  attempt->yields = true;
  PREDA_CO_CHECK(co_await commit(attempt, deadline));
  if (attempt->stored_instead != WriteId{}) co_return attempt->stored_instead;
  co_return attempt->stamp.write_id;
}

Task<Result<void>> DriveWriter::remove(std::vector<ShardRemoval> removals, Instant deadline) {
  constexpr std::size_t kAtOnce = 1024;
  for (std::size_t begin = 0; begin < removals.size(); begin += kAtOnce) {
    PREDA_CO_CHECK(available());
    if (stopping_) co_return make_error(ErrorCode::Unavailable, "the drive is being closed");
    const std::size_t end = std::min(removals.size(), begin + kAtOnce);
    const std::uint64_t footer_bytes =
        open_ ? open_->footer.size_bytes(queued_record_count() + kAtOnce) : kDiskBlockBytes;
    if (used_bytes_ + queued_bytes_ + (end - begin) * kRecordHeaderSizeBytes + kDiskBlockBytes +
            footer_bytes >
        capacity_bytes_) {
      co_return make_error(ErrorCode::NoSpace, "the drive is full, including its reserve");
    }
    std::vector<std::shared_ptr<Decision>> decisions;
    for (std::size_t i = begin; i < end; ++i) {
      QueuedRecord record;
      record.header.kind = RecordKind::tombstone;
      record.header.key = removals[i].key;
      record.header.generation = removals[i].generation;
      record.header.write_id = removals[i].write_id;
      record.decision = decisions.emplace_back(std::make_shared<Decision>(env_.clock));
      enqueue(std::move(record));
    }
    for (auto& decision : decisions) {
      PREDA_CO_CHECK(co_await await_decision(decision, deadline));
    }
  }
  co_return Result<void>{};
}

Task<Result<void>> DriveWriter::await_decision(std::shared_ptr<Decision> decision,
                                               Instant deadline) {
  while (!decision->result) {
    const bool was_notified = co_await decision->changed.wait_until(deadline);
    if (!was_notified && !decision->result)
      co_return make_error(ErrorCode::TimedOut, "timed out waiting for the drive");
  }
  co_return *decision->result;
}

void DriveWriter::purge(const std::shared_ptr<ShardTry>& attempt) {
  open_tries_.erase(attempt.get());
  if (attempt->uncommitted_bytes > 0) note_garbage();
  if (!attempt->error)
    attempt->error = make_error(ErrorCode::Cancelled, "the shard write was aborted");
  if (attempt->queued_count == 0) return;
  runs_.release(attempt.get(), queue_);
  std::deque<QueuedRecord> kept;
  for (QueuedRecord& record : queue_) {
    if (record.attempt != attempt) {
      kept.push_back(std::move(record));
      continue;
    }
    account_removal(record);
    if (record.decision) {
      record.decision->result = *attempt->error;
      record.decision->changed.notify_all();
    }
  }
  queue_ = std::move(kept);
}

void DriveWriter::enqueue(QueuedRecord record) {
  if (record.attempt) {
    RecordHeader& header = record.header;
    header.key = record.attempt->key;
    header.write_id = record.attempt->stamp.write_id;
    header.generation = record.attempt->stamp.generation;
    header.write_epoch = record.attempt->stamp.write_epoch;
    header.incarnation = record.attempt->stamp.incarnation;
    ++record.attempt->queued_count;
  }
  queued_bytes_ += record.header.record_size_bytes();
  if (record.decision) {
    runs_.release(record.attempt.get(), queue_);  // a commit follows its segments
    queue_.push_back(std::move(record));
  } else {
    collect(std::move(record));
  }
  if (!queue_.empty()) work_.notify_all();
}

// Collected segments take less than half of a shard's window and at most three quarters of the
// budget. So an append that waits for either is always admitted once the queue is written.
void DriveWriter::collect(QueuedRecord record) {
  const ShardTry* const attempt = record.attempt.get();
  // A single upload is contiguous anyway, and finishes sooner if it is written as it arrives.
  const std::uint64_t run_bytes = std::min(open_tries_.size() > 1 ? kRunBytes : kWriteMinBytes,
                                           options_->shard_window_bytes / 2);
  if (runs_.add(std::move(record), env_.clock.now()) >= run_bytes) runs_.release(attempt, queue_);
  const std::uint64_t collected_max = options_->write_budget_bytes / 4 * 3;
  if (runs_.size_bytes() > collected_max)
    runs_.release_oldest(collected_max - std::min(collected_max, kWriteMinBytes), queue_);
}

void DriveWriter::account_removal(const QueuedRecord& record) {
  queued_bytes_ -= record.header.record_size_bytes();
  if (record.attempt) --record.attempt->queued_count;
}

Task<void> DriveWriter::doubt_index() {
  is_index_doubtful_ = true;
  auto erase = [index = index_] {
    kv::Batch batch;
    batch.erase(kStateFamily, std::string{kStateKey});
    return index->write(batch);
  };
  (void)co_await run_blocking(env_.blocking,
                              std::move(erase));  // else with the next group, or at the end
}

void DriveWriter::fill(DriveStatus& status) const {
  status = counters_;
  status.is_available = !failed_ || is_read_only();
  status.capacity_bytes = capacity_bytes_;
  status.file_system = file_system_.file_system;
  status.disk = file_system_.disk;
  status.size_bytes = file_system_.capacity_bytes;
  status.limit_bytes = options_->capacity_bytes;
  status.used_bytes = used_bytes_;
  status.queued_bytes = queued_bytes_;
  status.durable_sequence = last_decision_.value();
  status.live_bytes = usage_.live_bytes();
  status.reclaimable_bytes = reclaimable_bytes();
  const DriveSpace space = space_for_writes();
  status.is_full =
      is_read_only() || admission_of(space) == Admission::reject || !has_room_for_rejected();
  status.is_near_full = status.is_full || is_near_full(space);
}

std::set<ShardFileId> DriveWriter::files_in_use() const {
  std::set<ShardFileId> files = files_of_open_shards();
  files.insert(abandoned_.begin(), abandoned_.end());
  if (open_) files.insert(open_->id);
  return files;
}

std::set<ShardFileId> DriveWriter::files_of_open_shards() const {
  std::set<ShardFileId> files;
  for (const ShardTry* attempt : open_tries_) {
    for (const Extent& extent : attempt->extents) files.insert(extent.file_id);
  }
  return files;
}

Task<Result<void>> DriveWriter::commit_compaction(CompactionStep step) {
  (void)co_await index_lock_.acquire(1, kNever);
  const SemaphoreHold lock{index_lock_, 1};
  auto write = [index = index_, change = std::move(step)] { return change(*index); };
  const Result<Compacted> compacted = co_await run_blocking(env_.blocking, std::move(write));
  if (!compacted) {
    fail_index(compacted.error());
    co_return compacted.error();
  }
  for (const auto& [id, size_bytes] : compacted->added_file_bytes) {
    usage_.set_size(id, size_bytes);
    usage_.seal(id);
    note_durable({id, size_bytes});
    used_bytes_ += size_bytes;
    counters_.compaction_written_bytes += size_bytes;
    ++counters_.shard_file_count;
  }
  for (const auto& [before, after] : compacted->entries) {
    usage_.subtract(before);
    usage_.add(after);
  }
  co_return Result<void>{};
}

Task<void> DriveWriter::note_lost_file(ShardFileId id) {
  if (!usage_.contains(id)) co_return;
  lost_.insert(id);
  stop_appending(id);
  (void)co_await index_lock_.acquire(1, kNever);  // waits for the group that is being written
  const SemaphoreHold lock{index_lock_, 1};
}

void DriveWriter::file_removed(ShardFileId id) {
  lost_.erase(id);
  expect_removal(id);
  if (!usage_.contains(id)) return;
  used_bytes_ -= std::min(used_bytes_, usage_.get(id).size_bytes);
  usage_.forget(id);
  --counters_.shard_file_count;
}

}  // namespace predastore::shard
