#pragma once

#include <rocksdb/env.h>

#include <memory>
#include <string>

namespace predastore::kv {

// Sends RocksDB's warnings and errors to the log of the process. Without it RocksDB writes a file
// LOG beside its data, and Debian builds it with assertions: after one failed write to that file
// the next line aborts the process.
std::shared_ptr<rocksdb::Logger> make_rocks_log(std::string directory);

}  // namespace predastore::kv
