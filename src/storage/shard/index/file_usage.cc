#include "shard/index/file_usage.h"

namespace predastore::shard {

void FileUsage::set_size(ShardFileId id, std::uint64_t size_bytes) {
  File& file = files_[id];
  replace(id, file, {size_bytes, file.live_bytes, file.is_sealed});
}

void FileUsage::seal(ShardFileId id) {
  File& file = files_[id];
  replace(id, file, {file.size_bytes, file.live_bytes, true});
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

std::optional<ShardFileId> FileUsage::next_sealed(std::optional<ShardFileId> after) const {
  for (auto at = after ? files_.upper_bound(*after) : files_.begin(); at != files_.end(); ++at) {
    if (at->second.is_sealed) return at->first;
  }
  return std::nullopt;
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
  return Rank{-static_cast<double>(file.garbage_bytes()) / static_cast<double>(file.size_bytes),
              id};
}

void FileUsage::replace(ShardFileId id, File& file, const File& changed) {
  if (const auto rank = rank_of(id, file)) by_garbage_.erase(*rank);
  live_bytes_ = live_bytes_ - file.live_bytes + changed.live_bytes;
  file = changed;
  if (const auto rank = rank_of(id, file)) by_garbage_.insert(*rank);
}

// An entry may name a file that is gone (damage that repair has not got to); it counts nowhere.
void FileUsage::count(const IndexEntry& entry, std::int64_t sign) {
  const auto add = [&](ShardFileId id, std::uint64_t bytes) {
    const auto found = files_.find(id);
    if (found == files_.end()) return;
    File changed = found->second;
    PREDA_ASSERT(sign > 0 || changed.live_bytes >= bytes);
    changed.live_bytes = sign > 0 ? changed.live_bytes + bytes : changed.live_bytes - bytes;
    replace(id, found->second, changed);
  };
  for (const Extent& extent : entry.extents)
    add(extent.file_id, extent.count * extent.record_size_bytes());
  add(entry.commit_file_id, segment::kRecordHeaderSizeBytes);
}

}  // namespace predastore::shard
