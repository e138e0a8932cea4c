#include "kv/erased_values.h"

#include <algorithm>
#include <string>
#include <vector>

namespace predastore::kv {

std::optional<int> plan_reclaim(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family,
                                std::uint64_t spare_bytes) {
  constexpr std::uint64_t kWorkingSpaceBytes = 16U << 20;  // the rest is for deletes
  constexpr std::uint64_t kEntriesPerTombstoneMax = 16;
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(db.GetName(), error);
  if (error) return std::nullopt;
  rocksdb::ColumnFamilyMetaData files;
  db.GetColumnFamilyMetaData(family, &files);
  if (space.available < kWorkingSpaceBytes ||
      !is_space_short(space, files.size + files.blob_file_size + spare_bytes))
    return std::nullopt;

  rocksdb::TablePropertiesCollection tables;
  if (!db.GetPropertiesOfAllTables(family, &tables).ok()) return std::nullopt;
  std::uint64_t entry_count = 0;
  std::uint64_t tombstone_count = 0;
  for (const auto& [name, table] : tables) {
    entry_count += table->num_entries;
    tombstone_count += table->num_deletions;
  }
  // A compaction may have dropped the tombstones already.
  std::uint64_t garbage_bytes = 0;
  for (const rocksdb::BlobMetaData& blob : files.blob_files)
    garbage_bytes += blob.garbage_blob_bytes;
  if (tombstone_count * kEntriesPerTombstoneMax <= entry_count &&
      garbage_bytes * kEntriesPerTombstoneMax <= files.blob_file_size)
    return std::nullopt;
  return static_cast<int>(
      std::min<std::uint64_t>(100, space.available / 2 * 100 / (files.blob_file_size + 1)));
}

rocksdb::Status push_tombstones_down(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  rocksdb::ColumnFamilyMetaData files;
  db.GetColumnFamilyMetaData(family, &files);
  const std::vector<rocksdb::SstFileMetaData>& first_level = files.levels.front().files;
  if (first_level.size() < files.file_count)
    return db.SuggestCompactRange(family, nullptr, nullptr);
  // A suggestion never includes the last level in use.
  std::vector<std::string> names;
  names.reserve(first_level.size());
  for (const rocksdb::SstFileMetaData& table : first_level) names.push_back(table.name);
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // use the family's setting
  return db.CompactFiles(options, family, names, 1);
}

}  // namespace predastore::kv
