#include "meta/state/part_scan.h"

#include <gtest/gtest.h>

namespace predastore::meta {
namespace {

// Parts of 10, 20, 0, 30 and `last` bytes.
std::string list_of(std::uint64_t last) {
  pb::PartList list;
  std::uint32_t number = 0;
  for (const std::uint64_t size :
       {std::uint64_t{10}, std::uint64_t{20}, std::uint64_t{0}, std::uint64_t{30}, last}) {
    pb::Part* part = list.add_parts();
    part->set_object_id(std::string(32, 'i'));
    part->set_part_number(++number);
    part->set_size_bytes(size);
    part->set_etag_md5(std::string(16, 'm'));
  }
  return encode_record(std::move(list));
}

std::string text_of(const Result<FoundParts>& parts) {
  if (!parts) return parts.error().detail;
  std::string text = std::to_string(parts->begin_bytes) + ":";
  for (const pb::Part& part : parts->parts) text += " " + std::to_string(part.part_number());
  return text;
}

std::string found(std::uint64_t first, std::uint64_t last_byte, std::uint64_t last_size = 5) {
  return text_of(find_parts(list_of(last_size), {first, last_byte}));
}

std::string found_number(std::uint32_t number) {
  return text_of(find_parts(list_of(5), {0, ~std::uint64_t{0}, number}));
}

TEST(PartScan, finds_one_part_by_its_number_and_the_last_one) {
  EXPECT_EQ(found_number(1), "0: 1 5");
  EXPECT_EQ(found_number(3), "30: 3 5");
  EXPECT_EQ(found_number(5), "60: 5");
  EXPECT_EQ(found_number(6), "60: 5");
}

TEST(PartScan, finds_the_parts_of_some_bytes_and_the_last_one) {
  EXPECT_EQ(found(0, 0), "0: 1 5");
  EXPECT_EQ(found(9, 10), "0: 1 2 5");
  EXPECT_EQ(found(10, 29), "10: 2 5");
  EXPECT_EQ(found(30, 30), "30: 4 5");
  EXPECT_EQ(found(0, 1000), "0: 1 2 4 5");
  EXPECT_EQ(found(60, 60), "60: 5");
  EXPECT_EQ(found(65, 70), "60: 5");
  EXPECT_EQ(found(0, 59, 0), "0: 1 2 4 5");
}

TEST(PartScan, half_a_list_is_no_list) {
  const std::string whole = list_of(5);
  for (std::size_t size = 0; size < whole.size(); ++size) {
    const auto parts = find_parts(std::string_view{whole}.substr(0, size), {0, 1000});
    // It may end between two parts.
    EXPECT_TRUE(!parts || parts->parts.size() < 4) << size;
  }
}

}  // namespace
}  // namespace predastore::meta
