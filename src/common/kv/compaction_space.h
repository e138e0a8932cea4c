#pragma once

#include <rocksdb/listener.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>

namespace predastore::kv {

// Keeps a compaction that runs out of space from stopping a database with atomic flushes.
//
// RocksDB 7 records the failure as a background error. The next atomic flush fails with that error,
// and the database may then reject all writes until it is reopened. This listener discards the
// error; the compaction's inputs are intact. RocksDB repeats the compaction every second, so the
// listener also keeps it from filling the file system each time.
class CompactionSpace final : public rocksdb::EventListener {
 public:
  // Whether the running background compaction must fail before it writes a file.
  bool is_postponed() const { return is_postponed_; }
  // RocksDB blocks writes, including deletes, when level 0 has many tables. This lifts that limit
  // while the family cannot be compacted, and restores it afterwards. Call it before each flush,
  // and with `is_opening` before the first write: no compaction has been tried at that point.
  rocksdb::Status adjust_write_stalls(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family,
                                      bool is_opening) const;

  void OnCompactionBegin(rocksdb::DB* db, const rocksdb::CompactionJobInfo& job) override;
  void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo& job) override;
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override;

 private:
  // Either condition ends a postponement.
  struct Retry {
    std::uint64_t free_bytes = 0;
    std::chrono::nanoseconds at{};  // by the database's monotonic clock
  };

  bool has_failed(std::uint32_t family_id) const;

  mutable std::mutex mutex_;
  std::map<std::uint32_t, Retry> retries_;  // of the families whose last compaction has failed
  std::uint64_t free_at_begin_bytes_ = 0;   // a database runs one compaction at a time
  std::atomic<bool> is_postponed_ = false;
};

}  // namespace predastore::kv
