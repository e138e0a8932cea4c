// The part of DriveWriter that applies the space rules to writes.
#include <algorithm>

#include "base/reason.h"
#include "shard/store/drive_writer.h"

namespace predastore::shard {
namespace {

// In total for one shard. A gateway that times out would treat the node as down.
constexpr Duration kSpaceWaitMax = 5s;

}  // namespace

// The segments of uncommitted shards look like garbage.
std::uint64_t DriveWriter::reclaimable_bytes() const {
  std::uint64_t pinned_bytes = 0;
  for (const ShardTry* attempt : open_tries_) pinned_bytes += attempt->uncommitted_bytes;
  if (open_) pinned_bytes -= std::min(pinned_bytes, usage_.get(open_->id).garbage_bytes());
  return usage_.reclaimable_bytes() - std::min(usage_.reclaimable_bytes(), pinned_bytes);
}

std::uint64_t DriveWriter::bytes_used_with(std::uint64_t size_bytes) const {
  const std::uint64_t footer_bytes =
      open_ ? open_->footer.size_bytes(queued_record_count()) : kDiskBlockBytes;
  return used_bytes_ + queued_bytes_ + footer_bytes + size_bytes;
}

bool DriveWriter::has_room() const {
  return bytes_used_with(kRecordMaxBytes) <= limits_.full_bytes;
}

DriveSpace DriveWriter::space_for_compaction() const {
  return {limits_, bytes_used_with(std::max(kRecordMaxBytes, rejected_bytes_)), reclaimable_bytes(),
          file_system_free_bytes_};
}

DriveSpace DriveWriter::space_for_writes() const {
  const bool can_compact =
      options_->run_compaction && !is_compaction_stuck_ && !is_index_failed() && !stopping_;
  return {limits_, bytes_used_with(kRecordMaxBytes), can_compact ? reclaimable_bytes() : 0,
          file_system_free_bytes_};
}

Result<void> DriveWriter::admit_shard() {
  if (has_room() || admission_of(space_for_writes()) != Admission::reject) return {};
  return reject_shard(0);
}

Task<Result<void>> DriveWriter::wait_for_room(std::shared_ptr<ShardTry> attempt, Instant deadline) {
  const Instant begun = env_.clock.now();
  const Instant until =
      begun + std::min(kSpaceWaitMax - attempt->space_wait, (deadline - begun) / 2);
  while (admission_of(space_for_writes()) == Admission::wait_for_compaction &&
         env_.clock.now() < until) {
    compaction_wanted_.notify_all();
    (void)co_await space_changed_.wait_until(until);
  }
  attempt->space_wait += env_.clock.now() - begun;
  if (has_room()) co_return Result<void>{};
  co_return reject_shard(attempt->uncommitted_bytes);
}

// The size of a shard is unknown until its commit. A rejected one needed more than it had written,
// in addition to the queue and the footer. The second record covers a footer that grows meanwhile.
Error DriveWriter::reject_shard(std::uint64_t written_bytes) {
  const std::uint64_t needed_bytes = bytes_used_with(2 * kRecordMaxBytes) - used_bytes_;
  rejected_bytes_ = std::max(rejected_bytes_, needed_bytes + written_bytes);
  if (admission_of(space_for_writes()) == Admission::wait_for_compaction)
    return make_error(Reason::compaction_pending);
  return make_error(ErrorCode::NoSpace, "the drive is full");
}

// Ignores the queue, so that the state does not change with the load. A shard that is too large for
// the empty drive must not mark it as full forever, so half of the drive always suffices.
bool DriveWriter::has_room_for_rejected() const {
  return used_bytes_ + std::min(rejected_bytes_, limits_.full_bytes / 2) <= limits_.full_bytes;
}

void DriveWriter::note_garbage() {
  is_compaction_stuck_ = false;
  if (!has_room() || !has_room_for_rejected()) compaction_wanted_.notify_all();
}

void DriveWriter::note_compaction(bool has_freed_space) {
  is_compaction_stuck_ = !has_freed_space && !has_room();
  space_changed_.notify_all();
}

Task<Result<void>> DriveWriter::refresh_capacity() {
  const auto space = co_await env_.files.space(options_->directory);
  if (space) {
    file_system_ = *space;
    file_system_free_bytes_ = space->free_bytes;
    capacity_bytes_ = used_bytes_ + space->free_bytes;
    if (options_->capacity_bytes != 0)
      capacity_bytes_ = std::min(capacity_bytes_, options_->capacity_bytes);
    limits_ = space_limits(*options_, capacity_bytes_);
    if (has_room_for_rejected()) rejected_bytes_ = 0;
  } else if (capacity_bytes_ == 0) {
    co_return space.error();
  }
  co_return Result<void>{};
}

}  // namespace predastore::shard
