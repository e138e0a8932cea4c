#pragma once

#include <rocksdb/env.h>

#include <atomic>
#include <memory>
#include <string>

#include "env/io_monitor.h"
#include "kv/compaction_space.h"

namespace predastore::kv {

// How a database behaves on a full file system.
struct SpacePolicy {
  std::string directory;  // of the database
  // While this is true, flushes and manifest updates wait for space instead of failing.
  // RocksDB 7 does not reliably resume after a failed atomic flush, and then rejects all writes.
  std::atomic<bool> waits = false;
  std::shared_ptr<CompactionSpace> compactions = std::make_shared<CompactionSpace>();
};

// What one database has of the machine. Its files are under the eyes of the drive's monitor, and
// written with room made on a full file system. Its flushes and compactions have threads of their
// own: RocksDB has all databases of a process share a few, and one drive that hangs takes them.
// Outlives the database. Unavailable: the system allows no more threads.
Result<std::unique_ptr<rocksdb::Env>> make_rocks_env(std::shared_ptr<IoMonitor> monitor,
                                                     std::shared_ptr<const SpacePolicy> space);

}  // namespace predastore::kv
