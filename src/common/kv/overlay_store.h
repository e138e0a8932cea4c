#pragma once

#include <memory>

#include "kv/kv.h"

namespace predastore::kv {

// Writes no file, and replays the WAL in memory. NotFound: there is no store at the path.
Result<std::unique_ptr<KeyValueStore>> open_rocks_read_only(RocksOptions options);

// Reads `stored`, which may be null, and keeps all writes in memory until it is destroyed.
// **Nothing is durable**, although flush() succeeds.
std::unique_ptr<KeyValueStore> open_overlay(std::unique_ptr<KeyValueStore> stored);

}  // namespace predastore::kv
