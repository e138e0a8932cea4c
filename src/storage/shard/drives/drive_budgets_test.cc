#include "shard/drives/drive_budgets.h"

#include <gtest/gtest.h>

namespace predastore::shard {
namespace {

TEST(DriveBudgets, they_grow_with_the_drives_as_far_as_the_memory_limit_allows) {
  constexpr std::uint64_t kMebibyte = 1 << 20;
  struct Case {
    std::size_t drive_count;
    std::uint64_t memory_mib;
    std::uint64_t write_kib;  // of each drive
    std::uint64_t read_kib;
  };
  const Case cases[] = {
      {1, 256, 24576, 32768},    {1, 65536, 24576, 32768}, {4, 0, 6144, 8192},
      {4, 256, 6144, 8192},      {4, 2048, 24576, 16384},  {12, 3072, 16384, 8192},
      {12, 65536, 24576, 32768},
  };
  for (const Case& one : cases) {
    ShardStoreOptions options;
    divide_budgets(options, one.drive_count, one.memory_mib * kMebibyte);
    SCOPED_TRACE(std::to_string(one.drive_count) + " drives, " + std::to_string(one.memory_mib));
    EXPECT_EQ(options.write_budget_bytes, one.write_kib * 1024);
    EXPECT_EQ(options.read_budget_bytes, one.read_kib * 1024);
  }
  ShardStoreOptions options;
  divide_budgets(options, 32, 256 * kMebibyte);
  EXPECT_EQ(options.write_budget_bytes, kMebibyte);
  EXPECT_EQ(options.shard_window_bytes, kMebibyte);
  EXPECT_EQ(options.read_budget_bytes, 2 * kFetchBodyMaxBytes);
  EXPECT_EQ(options.index_cache_bytes, 16 * kMebibyte);
  divide_budgets(options, 8, 32768 * kMebibyte);
  EXPECT_EQ(options.index_cache_bytes, 256 * kMebibyte);
}

}  // namespace
}  // namespace predastore::shard
