#include "base/parse.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace predastore {
namespace {

TEST(Parse, an_integer_must_fill_the_text_and_fit_its_type) {
  EXPECT_EQ(parse_integer<std::uint8_t>("0255"), 255);
  EXPECT_EQ(parse_integer<std::uint8_t>("fF", 16), 255);
  EXPECT_EQ(parse_integer<int>("-1"), -1);
  for (const char* text : {"", "256", "-1", "-0", "+1", " 1", "1 ", "0x1"}) {
    EXPECT_FALSE(parse_integer<std::uint8_t>(text)) << text;
    EXPECT_FALSE(parse_integer<std::uint8_t>(text, 16)) << text;
  }
}

TEST(Parse, a_list_keeps_empty_items_and_matches_only_complete_ones) {
  std::string_view list = "ab,,c";
  EXPECT_TRUE(list_contains(list, ',', "c"));
  EXPECT_FALSE(list_contains(list, ',', "a"));
  for (const char* item : {"ab", "", "c"}) EXPECT_EQ(take_until(list, ','), item);
  EXPECT_TRUE(list.empty());
}

TEST(Parse, only_the_given_padding_is_stripped) {
  EXPECT_EQ(strip(" a b\r\n"), "a b");
  EXPECT_EQ(strip(" \ta ", " "), "\ta");
  EXPECT_EQ(strip("  "), "");
}

}  // namespace
}  // namespace predastore
