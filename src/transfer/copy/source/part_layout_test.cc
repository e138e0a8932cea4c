#include "copy/source/part_layout.h"

#include <gtest/gtest.h>

#include <tuple>

#include "model/limits.h"

namespace predastore::copy {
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

TEST(PartLayout, uniform_parts_change_only_a_layout_that_a_service_could_reject) {
  using Sizes = std::vector<std::uint64_t>;
  constexpr std::uint64_t kMin = 5 << 20;
  constexpr std::uint64_t kMax = 1023 * kMin;
  const std::vector<std::pair<Sizes, Sizes>> rows{
      {{0}, {0}},
      {{kMin, kMin, 1}, {kMin, kMin, 1}},
      {{kMin, kMin + 2, 3}, {kMin + 2, kMin + 2, 1}},
      {{kMin, kMin + 1}, {kMin + 1, kMin}},
      {{kMax}, {kMax}},
      {{kMax + 1}, {kMax, 1}},
      {{kMax + kMin, kMax + kMin}, {kMax, kMax, 2 * kMin}},
      {{1, 1, 1}, {3}}};
  for (const auto& [stored, expected] : rows) {
    std::vector<SourcePart> parts;
    std::uint64_t total_bytes = 0;
    for (const std::uint64_t size : stored) {
      parts.push_back({PartNumber{}, total_bytes, size});
      total_bytes += size;
    }
    Sizes sent;
    for (const SourcePart& part : uniform_parts(parts)) sent.push_back(part.size_bytes);
    EXPECT_EQ(sent, expected);
    EXPECT_EQ(uniform_parts(parts) == parts, stored == expected);
  }
}

}  // namespace
}  // namespace predastore::copy
