#pragma once

#include <atomic>
#include <cstdint>

namespace predastore::kv {

// The lookups, scanned rows and skipped tombstones of all RocksDB stores of the process. Like its
// CPU time, they are only reported.
struct RowsRead {
  std::atomic<std::uint64_t> metadata = 0;
  std::atomic<std::uint64_t> metadata_bulk = 0;  // by iterate_once()
  std::atomic<std::uint64_t> drive_index = 0;
};

inline RowsRead& rows_read() {
  static RowsRead rows;
  return rows;
}

}  // namespace predastore::kv
