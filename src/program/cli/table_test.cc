#include "cli/table.h"

#include <gtest/gtest.h>

namespace predastore::cli {
namespace {

TEST(Table, columns_fit_their_longest_cell) {
  Table table{"NAME", numeric("SIZE"), "NOTE"};
  table.add("a", 123456, "first");
  table.add("longer", 7, "");
  EXPECT_EQ(table.text(),
            "NAME      SIZE  NOTE\n"
            "a       123456  first\n"
            "longer       7\n");
}

TEST(Table, has_a_header_only_with_titles) {
  EXPECT_EQ((Table{"A", "B"}.text()), "A  B\n");
  Table table{"", numeric()};
  EXPECT_EQ(table.text(), "");
  table.add("", 1, "undeclared");
  EXPECT_EQ(table.text(), "  1  undeclared\n");
}

TEST(Table, text_of_users_stays_text) {
  Table table;
  table.add("\x1b[2J\n", "{} %s ");
  table.add("\\x0a", "b");  // already escaped
  EXPECT_EQ(table.text(), "\\x1b[2J\\x0a  {} %s \n\\x0a         b\n");
}

TEST(Table, measures_characters_and_not_bytes) {
  Table table;
  table.add("Größe", 1);
  table.add("写真", 2);
  EXPECT_EQ(table.text(), "Größe  1\n写真   2\n");
}

TEST(Table, later_parts_keep_the_widths_and_omit_the_header) {
  Table table{{"A", 3}, "B", "C"};
  table.add(1, "wide", 2);
  ::testing::internal::CaptureStdout();
  table.print();
  table.add(345, "x", 6);
  table.print();
  EXPECT_EQ(::testing::internal::GetCapturedStdout(), "A    B     C\n1    wide  2\n345  x     6\n");
}

}  // namespace
}  // namespace predastore::cli
