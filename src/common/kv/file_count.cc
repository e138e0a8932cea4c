#include "kv/file_count.h"

#include <cstddef>
#include <string>
#include <vector>

namespace predastore::kv {

rocksdb::Status merge_small_tables(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  constexpr std::size_t kRunTables = 16;
  rocksdb::ColumnFamilyMetaData tables;
  db.GetColumnFamilyMetaData(family, &tables);
  for (const rocksdb::LevelMetaData& level : tables.levels) {
    if (level.level == 0) continue;  // not sorted by key, and RocksDB keeps it short
    std::vector<std::string> run;
    for (const rocksdb::SstFileMetaData& table : level.files) {
      if (table.size >= kSmallFileBytes || table.being_compacted) {
        run.clear();
        continue;
      }
      run.push_back(table.name);
      if (run.size() < kRunTables) continue;
      rocksdb::CompactionOptions options;
      options.compression = rocksdb::kDisableCompressionOption;  // use the family's setting
      return db.CompactFiles(options, family, run, level.level);
    }
  }
  return rocksdb::Status::OK();
}

}  // namespace predastore::kv
