#include "console/zip_writer.h"

#include <gtest/gtest.h>

#include <utility>

// tests/e2e/test_console_api.py reads small archives with another implementation.
namespace predastore::console {
namespace {

template <class T>
T number_at(std::string_view bytes, std::size_t offset) {
  return Decoder{as_bytes(bytes.substr(offset))}.le<T>();
}

TEST(ZipWriter, sizes_and_offsets_from_4_gib_use_zip64) {
  constexpr std::uint64_t kLargeBytes = std::uint64_t{1} << 32;
  const std::string block(std::size_t{1} << 20, '\0');
  ZipWriter writer;
  std::uint64_t offset = writer.begin_entry("a", kLargeBytes, 0).size() + kLargeBytes;
  for (std::uint64_t done = 0; done < kLargeBytes; done += block.size())
    writer.add_data(as_bytes(block));
  const std::string descriptor = writer.end_entry();
  EXPECT_EQ(number_at<std::uint32_t>(descriptor, 4), 0xd202ef8dU);
  EXPECT_EQ(number_at<std::uint64_t>(descriptor, 16), kLargeBytes);
  offset += descriptor.size();
  const std::uint64_t second_offset = offset;
  offset += writer.begin_entry("b", 0, 0).size();
  offset += writer.end_entry().size();

  const std::string tail = std::move(writer).finish();
  constexpr std::size_t kToZip64Values = 46 + 1 + 9 + 4;  // header, name, time, field header
  EXPECT_EQ(number_at<std::uint64_t>(tail, kToZip64Values), kLargeBytes);
  EXPECT_EQ(number_at<std::uint64_t>(tail, 2 * kToZip64Values + 16), second_offset);
  const std::size_t zip64_end = tail.find("PK\6\6");
  EXPECT_EQ(number_at<std::uint64_t>(tail, zip64_end + 32), 2U);
  EXPECT_EQ(number_at<std::uint64_t>(tail, zip64_end + 48), offset);
  EXPECT_EQ(number_at<std::uint64_t>(tail, tail.find("PK\6\7") + 8), offset + zip64_end);
}

TEST(ZipWriter, entry_names_cannot_leave_the_folder) {
  for (const auto& [key, name] : {std::pair{"a/b.txt", "a/b.txt"},
                                  {"a/", "a/"},
                                  {"..a/.b", "..a/.b"},
                                  {"../a", "_../a"},
                                  {"/a//b", "_/a/_/b"},
                                  {"a/.. ", "a/_.. "},
                                  {"C:\\a\n", "C__a_"},
                                  {"", "_"}})
    EXPECT_EQ(safe_entry_name(key), name);
}

TEST(ZipWriter, entry_names_get_a_suffix_only_on_a_collision) {
  const std::vector<std::string> expected{"T10_00.log", "a~2", "a.txt",     "a/b",
                                          "a~1",        "d/_", "x_1~3.log", "x_1.log"};
  EXPECT_EQ(
      unique_entry_names({"T10:00.log", "a", "a.txt", "a/b", "a~1", "d/", "x:1.log", "x_1.log"}),
      expected);
}

}  // namespace
}  // namespace predastore::console
