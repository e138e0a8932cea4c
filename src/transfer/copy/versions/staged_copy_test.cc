#include "copy/versions/staged_copy.h"

#include <gtest/gtest.h>

#include <tuple>

#include "model/limits.h"

namespace predastore::importer {
namespace {

TEST(StagedCopy, divided_parts_cover_the_version_and_agree_with_its_etag_if_they_can) {
  constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;
  using Case = std::tuple<std::uint64_t, std::uint32_t, std::size_t>;
  for (const auto& [size_bytes, etag_count, expected_count] :
       {Case{0, 1, 1}, Case{100, 3, 3}, Case{5 * kGiB + 1, 0, 6}, Case{5 * kGiB + 1, 1, 6},
        Case{40'000 * kGiB, 0, 10'000}}) {
    const std::vector<SourcePart> parts = divide_into_parts(size_bytes, etag_count);
    EXPECT_EQ(parts.size(), expected_count);
    std::uint64_t next_byte = 0;
    for (const SourcePart& part : parts) {
      EXPECT_EQ(part.first_byte, next_byte);
      EXPECT_LE(part.size_bytes, kPutSizeMaxBytes);
      next_byte += part.size_bytes;
    }
    EXPECT_EQ(next_byte, size_bytes);
  }
}

}  // namespace
}  // namespace predastore::importer
