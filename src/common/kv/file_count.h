#pragma once

#include <rocksdb/db.h>

#include <cstdint>

// Keeps the number of files proportional to the amount of data, instead of the number of flushes. A
// Raft snapshot has a limited number of files.
namespace predastore::kv {

inline constexpr std::uint64_t kSmallFileBytes = 1U << 20;

// RocksDB never merges blob files that have no garbage. The values of small flushes therefore stay
// in tables, until a compaction into this level extracts many of them together.
inline constexpr int kDeferredBlobLevel = 2;

// With ascending keys, flushed tables do not overlap, and RocksDB moves them down without merging
// them. This merges at most one run of adjacent small tables. Blocks.
rocksdb::Status merge_small_tables(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family);

}  // namespace predastore::kv
