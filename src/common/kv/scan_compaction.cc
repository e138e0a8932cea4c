#include "kv/scan_compaction.h"

#include <rocksdb/env.h>
#include <rocksdb/metadata.h>
#include <rocksdb/perf_context.h>

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

namespace predastore::kv {
namespace {

// A window of rows counts if it has at least one overwritten value for every two rows.
constexpr std::uint64_t kWindowRows = 64;
constexpr std::uint64_t kSkippedPerSample = 32'768;  // a few milliseconds of CPU time
// Keys that are overwritten and listed continuously would otherwise be compacted continuously.
constexpr std::uint64_t kNanosecondsPerByte = 1'000;  // 1 MB/s
constexpr std::uint64_t kBurstBytes = 1'000'000'000;

bool overlaps(const rocksdb::SstFileMetaData& table, std::string_view first,
              std::string_view last) {
  return table.smallestkey <= last && first <= table.largestkey;
}

// What RocksDB reads to move each table that spans the key down by one level. It never moves the
// tables of the last level in use.
std::uint64_t compaction_bytes(rocksdb::ColumnFamilyMetaData tables, std::string_view key) {
  auto& levels = tables.levels;
  while (!levels.empty() && levels.back().files.empty()) levels.pop_back();
  std::uint64_t bytes = 0;
  for (std::size_t level = 0; level + 1 < levels.size(); ++level) {
    for (const rocksdb::SstFileMetaData& table : levels[level].files) {
      if (!overlaps(table, key, key)) continue;
      bytes += table.size;
      for (const rocksdb::SstFileMetaData& below : levels[level + 1].files)
        if (overlaps(below, table.smallestkey, table.largestkey)) bytes += below.size;
    }
  }
  return bytes;
}

bool is_compacting(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  std::uint64_t running = 0;
  std::uint64_t pending = 0;
  return !db.GetIntProperty(rocksdb::DB::Properties::kNumRunningCompactions, &running) ||
         !db.GetIntProperty(family, rocksdb::DB::Properties::kCompactionPending, &pending) ||
         running + pending > 0;
}

}  // namespace

void ScanCompaction::Meter::next(rocksdb::Iterator& iterator) {
  // The counter belongs to the thread, and includes the row that the iterator leaves.
  const std::uint64_t& counter = rocksdb::get_perf_context()->internal_key_skipped_count;
  const std::uint64_t before = counter;
  iterator.Next();
  entries_ += counter - before;
  if (++rows_ < kWindowRows) return;
  if (entries_ >= rows_ + rows_ / 2 && iterator.Valid())
    compaction_.note_skipped(family_, iterator.key(), entries_ - rows_);
  rows_ = entries_ = 0;
}

// Keys are sampled in proportion to the work that scans waste on them.
void ScanCompaction::note_skipped(rocksdb::ColumnFamilyHandle* family, rocksdb::Slice key,
                                  std::uint64_t count) {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock.owns_lock()) return;
  skipped_ += count;
  if (skipped_ < kSkippedPerSample) return;
  skipped_ = 0;
  // A single pass, such as a backup, gains nothing from a compaction. Its samples ascend.
  const bool is_repeated = family == sampled_family_ && key.compare(sampled_key_) <= 0;
  sampled_family_ = family;
  sampled_key_ = key.ToString();
  if (is_repeated) request(family, key);
}

// RocksDB compacts the marked tables in the background. Later samples continue with the next level.
void ScanCompaction::request(rocksdb::ColumnFamilyHandle* family, rocksdb::Slice key) {
  const std::uint64_t now_ns = db_.GetEnv()->NowNanos();
  if (paid_until_ns_ > now_ns + kBurstBytes * kNanosecondsPerByte || is_compacting(db_, family))
    return;
  rocksdb::ColumnFamilyMetaData tables;
  db_.GetColumnFamilyMetaData(family, &tables);
  const std::uint64_t bytes = compaction_bytes(std::move(tables), key.ToStringView());
  std::uint64_t free_bytes = 0;
  if (bytes == 0 || !db_.GetEnv()->GetFreeSpace(db_.GetName(), &free_bytes).ok() ||
      free_bytes < bytes + spare_bytes_)
    return;
  if (db_.SuggestCompactRange(family, &key, &key).ok())
    paid_until_ns_ = std::max(paid_until_ns_, now_ns) + bytes * kNanosecondsPerByte;
}

}  // namespace predastore::kv
