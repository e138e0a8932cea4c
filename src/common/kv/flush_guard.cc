#include "kv/flush_guard.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/write_batch.h>

#include <cstdint>

namespace predastore::kv {

rocksdb::Status FlushGuard::wait(rocksdb::DB& db) const {
  while (is_needed()) {
    std::uint64_t unflushed = 0;
    if (!db.GetAggregatedIntProperty(rocksdb::DB::Properties::kNumImmutableMemTable, &unflushed))
      return rocksdb::Status::IOError("failed to count the memtables");
    if (unflushed == 0) break;
    if (rocksdb::Status error = stopping_error(db); !error.ok()) return error;
    db.GetEnv()->SleepForMicroseconds(2000);
  }
  return rocksdb::Status::OK();
}

void FlushGuard::OnBackgroundError(rocksdb::BackgroundErrorReason, rocksdb::Status* error) {
  if (error->severity() >= rocksdb::Status::kHardError) was_stopped_ = true;
}

rocksdb::Status stopping_error(rocksdb::DB& db) {
  rocksdb::WriteOptions options;
  options.disableWAL = true;
  options.no_slowdown = true;
  rocksdb::WriteBatch empty;
  const rocksdb::Status status = db.Write(options, &empty);
  return status.IsIncomplete() ? rocksdb::Status::OK() : status;
}

rocksdb::Status write_unless_stopped(rocksdb::DB& db, rocksdb::WriteOptions options,
                                     rocksdb::WriteBatch& batch) {
  options.no_slowdown = true;
  for (;;) {
    if (rocksdb::Status status = db.Write(options, &batch); !status.IsIncomplete()) return status;
    std::uint64_t is_stalled = 0;
    if (!db.GetIntProperty(rocksdb::DB::Properties::kIsWriteStopped, &is_stalled) ||
        is_stalled == 0)
      break;
    db.GetEnv()->SleepForMicroseconds(1000);
  }
  options.no_slowdown = false;  // the write is only rate-limited
  return db.Write(options, &batch);
}

}  // namespace predastore::kv
