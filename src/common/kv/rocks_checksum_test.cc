#include "kv/rocks_checksum.h"

#include <gtest/gtest.h>

#include <string>

namespace predastore::kv {

std::uint32_t extend_crc32c_in_rocksdb(
    std::uint32_t so_far, const char* data,
    std::size_t size_bytes) __asm__("__real__ZN7rocksdb6crc32c6ExtendEjPKcm");

namespace {

// Stored logs and tables must stay valid, also for a build without the replacement.
TEST(RocksChecksum, equals_that_of_rocksdb_for_each_size_and_alignment) {
  std::string bytes(5000, '\0');
  for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(i * i / 7);
  std::uint32_t so_far = 0;
  for (std::size_t size_bytes = 0; size_bytes < bytes.size() - 16; ++size_bytes) {
    const char* const data = bytes.data() + size_bytes % 13;
    const std::uint32_t expected = extend_crc32c_in_rocksdb(so_far, data, size_bytes);
    ASSERT_EQ(extend_crc32c(so_far, data, size_bytes), expected) << size_bytes;
    so_far = expected;
  }
}

}  // namespace
}  // namespace predastore::kv
