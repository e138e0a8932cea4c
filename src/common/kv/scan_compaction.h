#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <mutex>
#include <string>

namespace predastore::kv {

// Compacts the keys at which repeated scans step over overwritten values.
//
// An overwritten key leaves one value on each level. RocksDB compacts by size only, so these values
// can stay indefinitely, and every listing reads all of them. Thread-safe.
class ScanCompaction {
 public:
  // Measures one scan.
  class Meter {
   public:
    Meter(ScanCompaction& compaction, rocksdb::ColumnFamilyHandle* family)
        : compaction_(compaction), family_(family) {}
    // Advances the iterator. May block, but does not wait for a compaction.
    void next(rocksdb::Iterator& iterator);

   private:
    ScanCompaction& compaction_;
    rocksdb::ColumnFamilyHandle* family_;
    std::uint64_t rows_ = 0;
    std::uint64_t entries_ = 0;  // the rows and their overwritten values
  };

  // No compaction is requested unless it leaves `spare_bytes` free.
  ScanCompaction(rocksdb::DB& db, std::uint64_t spare_bytes) : db_(db), spare_bytes_(spare_bytes) {}

 private:
  void note_skipped(rocksdb::ColumnFamilyHandle* family, rocksdb::Slice key, std::uint64_t count);
  void request(rocksdb::ColumnFamilyHandle* family, rocksdb::Slice key);

  rocksdb::DB& db_;
  const std::uint64_t spare_bytes_;
  std::mutex mutex_;
  std::uint64_t skipped_ = 0;  // since the last sample
  rocksdb::ColumnFamilyHandle* sampled_family_ = nullptr;
  std::string sampled_key_;
  std::uint64_t paid_until_ns_ = 0;  // when the rate limit has covered all earlier requests
};

}  // namespace predastore::kv
