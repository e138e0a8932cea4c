#pragma once

#include <rocksdb/listener.h>

#include <atomic>
#include <cstdint>

namespace predastore::kv {

// Keeps a compaction that runs out of space from stopping a database with atomic flushes.
//
// RocksDB 7 records the failure as a background error. The next atomic flush fails with that error,
// and the database may then reject all writes until it is reopened. This listener discards the
// error, which is safe because the compaction has changed nothing. RocksDB repeats the compaction
// every second, so the listener also keeps it from filling the file system each time.
class CompactionSpace final : public rocksdb::EventListener {
 public:
  // Whether the running background compaction must fail before it writes a file.
  bool is_postponed() const { return is_postponed_; }

  void OnCompactionBegin(rocksdb::DB* db, const rocksdb::CompactionJobInfo& job) override;
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override;

 private:
  std::atomic<std::uint64_t> input_bytes_ = 0;  // a database runs one compaction at a time
  // The input of the largest compaction that has failed; zero once that much space is free.
  std::atomic<std::uint64_t> failed_input_bytes_ = 0;
  std::atomic<bool> is_postponed_ = false;
};

}  // namespace predastore::kv
