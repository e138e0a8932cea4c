#pragma once

#include <rocksdb/env.h>

#include <atomic>
#include <memory>

#include "env/io_monitor.h"

namespace predastore::kv {

// While this is true, flushes and manifest updates wait on a full file system instead of failing.
// RocksDB 7 does not reliably resume after a failed atomic flush, and then rejects all writes.
using WaitsForSpace = std::shared_ptr<std::atomic<bool>>;

// What one database has of the machine. Its files are under the eyes of the drive's monitor, and
// written with room made on a full file system. Its flushes and compactions have threads of their
// own: RocksDB has all databases of a process share a few, and one drive that hangs takes them.
// Outlives the database. Unavailable: the system allows no more threads.
Result<std::unique_ptr<rocksdb::Env>> make_rocks_env(std::shared_ptr<IoMonitor> monitor,
                                                     WaitsForSpace waits);

}  // namespace predastore::kv
