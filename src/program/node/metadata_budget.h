#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "node/open_files.h"

namespace predastore::node {

// Upper limits of the metadata store. It uses them only as its tables grow.
struct MetadataBudget {
  std::size_t cache_bytes = 0;
  std::size_t open_tables = 0;
};

inline MetadataBudget metadata_budget(std::uint64_t memory_limit_bytes, const FileShares& files) {
  constexpr std::uint64_t kMiB = 1U << 20;
  // An open table keeps its index and filter in memory, about 1 MiB.
  const std::uint64_t tables = std::clamp<std::uint64_t>(memory_limit_bytes / 8 / kMiB, 256, 16384);
  return {.cache_bytes = std::clamp(memory_limit_bytes / 32, 16 * kMiB, 8192 * kMiB),
          .open_tables = std::min(tables, files.tables + files.unassigned / 2)};
}

}  // namespace predastore::node
