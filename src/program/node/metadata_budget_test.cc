#include "node/metadata_budget.h"

#include <gtest/gtest.h>

namespace predastore::node {
namespace {

constexpr std::uint64_t kGibibyte = 1U << 30;

TEST(MetadataBudget, follows_the_memory_limit_within_bounds) {
  const FileShares files = share_files(65536, 1, 1024).value();
  for (const std::uint64_t small : {std::uint64_t{0}, kGibibyte / 4}) {
    EXPECT_EQ(metadata_budget(small, files).cache_bytes, 16U << 20);
    EXPECT_EQ(metadata_budget(small, files).open_tables, 256U);
  }
  EXPECT_EQ(metadata_budget(64 * kGibibyte, files).cache_bytes, 2 * kGibibyte);
  EXPECT_EQ(metadata_budget(64 * kGibibyte, files).open_tables, 8192U);
  EXPECT_EQ(metadata_budget(4096 * kGibibyte, files).cache_bytes, 8 * kGibibyte);
}

TEST(MetadataBudget, takes_no_descriptors_from_connections_or_drives) {
  for (std::size_t limit = 512; limit < 20'000; limit += 97) {
    const FileShares files = share_files(limit, 1, 1024).value();
    const std::size_t tables = metadata_budget(4096 * kGibibyte, files).open_tables;
    EXPECT_GE(tables, files.tables);
    const std::size_t others =
        files.s3_connections + files.admin_connections + files.shard_files + 2 * files.tables;
    EXPECT_LT(tables + others + 100, limit);
  }
}

}  // namespace
}  // namespace predastore::node
