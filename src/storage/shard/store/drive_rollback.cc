// The part of DriveWriter that notices a file system that was rolled back while the drive is open.
// Files only grow, so any older state of the drive lacks the end of the newest one.
#include <algorithm>

#include "shard/store/drive_writer.h"

namespace predastore::shard {

void DriveWriter::note_durable(const FileEnd& end) {
  expect_removal(end.file_id);
  newest_files_.push_back(end);
  if (newest_files_.size() > options_->newest_files_checked)
    newest_files_.erase(newest_files_.begin());
}

void DriveWriter::expect_removal(ShardFileId id) {
  std::erase_if(newest_files_, [id](const FileEnd& end) { return end.file_id == id; });
}

// Uses the state of the previous call, because the writes since then may follow the rollback.
// An error proves nothing, and is left to the requests and the scrub.
Task<std::optional<LostWrite>> DriveWriter::find_lost_write() {
  const std::optional<FileEnd> previous = expected_end_;
  expected_end_.reset();
  if (!newest_files_.empty()) expected_end_ = newest_files_.back();
  if (!previous) co_return std::nullopt;
  const FileEnd end = *previous;
  const std::uint64_t offset_bytes = end.last_group_offset_bytes.value_or(0);
  // An idle disk gets no read, and the kernel has the size of the file in its cache.
  const bool may_have_gap = end.last_group_offset_bytes && expected_end_ != previous;
  const std::string path = options_->directory + "/shards/" + shard_file_name(end.file_id);
  const FileMode mode{.past_cache = may_have_gap};
  const auto file = co_await env_.files.open(path, mode);
  bool is_short = !file && file.error().code == ErrorCode::NotFound;
  bool has_gap = false;
  if (file) {
    const auto size_bytes = co_await (*file)->size_bytes();
    is_short = size_bytes && *size_bytes < end.size_bytes;
  }
  if (file && !is_short && may_have_gap) {
    const auto block = co_await (*file)->read(offset_bytes, kDiskBlockBytes);
    has_gap = block && block->text().find_first_not_of('\0') == std::string_view::npos;
  }
  const bool is_expected = std::ranges::count(newest_files_, end.file_id, &FileEnd::file_id) > 0;
  if (!is_expected || (!is_short && !has_gap)) co_return std::nullopt;
  co_return LostWrite{end.file_id, offset_bytes, has_gap};
}

}  // namespace predastore::shard
