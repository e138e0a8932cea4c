#include "cli/cluster/answer_fields.h"

#include <gtest/gtest.h>

namespace predastore::cli {
namespace {

TEST(AnswerFields, are_shown_as_people_read_them) {
  EXPECT_EQ(size_text(0), "0 B");
  EXPECT_EQ(size_text(1023), "1023 B");
  EXPECT_EQ(size_text(1536), "1.5 KiB");
  EXPECT_EQ(size_text(3.0 * 1024 * 1024 * 1024), "3.0 GiB");
  EXPECT_EQ(time_text(0), "-");
  EXPECT_EQ(time_text(1'700'000'000'000), "2023-11-14 22:13:20");
}

}  // namespace
}  // namespace predastore::cli
