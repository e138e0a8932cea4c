#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <vector>

#include "kv/kv.h"

namespace predastore::kv {

inline constexpr std::uint64_t kLargeValueBytes = 512;

// The families of `options` in order, followed by RocksDB's default family.
std::vector<rocksdb::ColumnFamilyDescriptor> family_descriptors(const RocksOptions& options);

}  // namespace predastore::kv
