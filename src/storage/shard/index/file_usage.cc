#include "shard/index/file_usage.h"

#include <algorithm>

#include "shard/store/shard_file.h"

namespace predastore::shard {

std::uint64_t FileUsage::File::compacted_bytes() const {
  using segment::kRecordHeaderSizeBytes;
  const std::uint64_t record_count = live_record_count + needed_tombstone_count;
  if (record_count == 0) return 0;
  const std::uint64_t body_bytes =
      kFileHeaderSizeBytes + live_bytes + needed_tombstone_count * kRecordHeaderSizeBytes;
  const std::uint64_t group_count = 1 + body_bytes / (kCompactionGroupBytes - kRecordMaxBytes);
  return body_bytes + group_count * kDiskBlockBytes +
         round_up_to_block(record_count * kRecordHeaderSizeBytes + kTrailerSizeBytes);
}

std::uint64_t FileUsage::File::reclaimable_bytes() const {
  const std::uint64_t gain_bytes = size_bytes - std::min(size_bytes, compacted_bytes());
  const bool is_worthwhile =
      static_cast<double>(gain_bytes) >= kReclaimableShareMin * static_cast<double>(size_bytes);
  return is_sealed && is_worthwhile ? gain_bytes : 0;
}

void FileUsage::set_size(ShardFileId id, std::uint64_t size_bytes) {
  File changed = get(id);
  changed.size_bytes = size_bytes;
  replace(id, files_[id], changed);
}

void FileUsage::set_live(ShardFileId id, const File& counted) {
  File changed = get(id);
  changed.live_bytes = counted.live_bytes;
  changed.live_record_count = counted.live_record_count;
  replace(id, files_[id], changed);
}

void FileUsage::seal(ShardFileId id) {
  File changed = get(id);
  changed.is_sealed = true;
  replace(id, files_[id], changed);
}

void FileUsage::set_needed_tombstones(ShardFileId id, std::uint64_t count) {
  if (!contains(id)) return;
  File changed = get(id);
  changed.needed_tombstone_count = count;
  replace(id, files_[id], changed);
}

void FileUsage::forget(ShardFileId id) {
  const auto found = files_.find(id);
  if (found == files_.end()) return;
  replace(id, found->second, File{});
  files_.erase(found);
}

FileUsage::File FileUsage::get(ShardFileId id) const {
  const auto found = files_.find(id);
  return found == files_.end() ? File{} : found->second;
}

std::optional<ShardFileId> FileUsage::next_file(std::optional<ShardFileId> after) const {
  const auto found = after ? files_.upper_bound(*after) : files_.begin();
  return found == files_.end() ? std::nullopt : std::optional{found->first};
}

std::optional<ShardFileId> FileUsage::most_wasteful(
    double share_min, const std::function<bool(ShardFileId)>& is_excluded) const {
  for (const auto& [negated_share, id] : by_garbage_) {
    if (-negated_share < share_min) break;
    if (!is_excluded(id)) return id;
  }
  return std::nullopt;
}

std::optional<FileUsage::Rank> FileUsage::rank_of(ShardFileId id, const File& file) {
  if (!file.is_sealed || file.size_bytes == 0) return std::nullopt;
  return Rank{-static_cast<double>(file.reclaimable_bytes()) / static_cast<double>(file.size_bytes),
              id};
}

void FileUsage::replace(ShardFileId id, File& file, const File& changed) {
  if (const auto rank = rank_of(id, file)) by_garbage_.erase(*rank);
  live_bytes_ = live_bytes_ - file.live_bytes + changed.live_bytes;
  reclaimable_bytes_ = reclaimable_bytes_ - file.reclaimable_bytes() + changed.reclaimable_bytes();
  file = changed;
  if (const auto rank = rank_of(id, file)) by_garbage_.insert(*rank);
}

// An entry may name a file that is gone (damage that repair has not got to); it counts nowhere.
void FileUsage::count(const IndexEntry& entry, std::int64_t sign) {
  const auto add = [&](ShardFileId id, std::uint32_t records, std::uint64_t bytes) {
    const auto found = files_.find(id);
    if (found == files_.end()) return;
    File changed = found->second;
    PREDA_ASSERT(sign > 0 || changed.live_bytes >= bytes);
    changed.live_bytes = sign > 0 ? changed.live_bytes + bytes : changed.live_bytes - bytes;
    changed.live_record_count =
        sign > 0 ? changed.live_record_count + records : changed.live_record_count - records;
    replace(id, found->second, changed);
  };
  for (const Extent& extent : entry.extents)
    add(extent.file_id, extent.count, extent.count * extent.record_size_bytes());
  add(entry.commit_file_id, 1, segment::kRecordHeaderSizeBytes);
}

}  // namespace predastore::shard
