#pragma once

#include <rocksdb/listener.h>
#include <rocksdb/options.h>
#include <rocksdb/write_batch.h>

#include <atomic>

namespace predastore::kv {

// Once RocksDB 7 has recovered from a full file system, Flush() reports success without waiting.
// Callers then delete logs or shard files that a restart still needs, so this class waits instead.
class FlushGuard final : public rocksdb::EventListener {
 public:
  bool is_needed() const { return was_stopped_; }
  // Call it after a successful Flush(). It returns when that flush has completed or failed.
  rocksdb::Status wait(rocksdb::DB& db) const;

  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override;

 private:
  std::atomic<bool> was_stopped_ = false;
};

// The error that stops the database's writes, if any. It does not block on a write stall.
rocksdb::Status stopping_error(rocksdb::DB& db);

// Like DB::Write(), but a stalled write fails when an error stops the database. Since RocksDB 8.8,
// it would wait for the recovery, which on a full file system may never happen.
rocksdb::Status write_unless_stopped(rocksdb::DB& db, rocksdb::WriteOptions options,
                                     rocksdb::WriteBatch& batch);

}  // namespace predastore::kv
