#include "model/rs_scheme.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace predastore {
namespace {

using ::testing::HasSubstr;

TEST(RsScheme, what_is_written_is_read_again) {
  for (const RsConfig rs : {RsConfig{1, 0}, RsConfig{1, 1}, RsConfig{2, 1}, RsConfig{16, 8}}) {
    const auto read = parse_rs(to_text(rs));
    ASSERT_TRUE(read.has_value()) << to_text(rs);
    EXPECT_EQ(*read, rs);
  }
}

TEST(RsScheme, without_parity_there_is_one_data_shard_only) {
  for (const char* text : {"2+0", "16+0"}) {
    const auto read = parse_rs(text);
    ASSERT_FALSE(read.has_value()) << text;
    EXPECT_THAT(read.error().detail, HasSubstr("only add risk"));
  }
}

TEST(RsScheme, what_nobody_chose_is_offered_and_fits_the_nodes) {
  for (std::size_t count = 1; count <= 5; ++count) {
    const RsConfig rs = automatic_rs(count);
    EXPECT_TRUE(is_offered(rs));
    EXPECT_LE(rs.width(), count);
    EXPECT_EQ(rs.parity_shards, count == 1 ? 0 : 1);
  }
}

TEST(RsScheme, anything_else_is_refused) {
  for (const char* text : {"", "+", "1", "1+", "+1", "0+1", "17+1", "2+9", "2+1 ", " 2+1", "2-1",
                           "2+-1", "two+1", "99999999999+1", "2+99999999999"}) {
    const auto read = parse_rs(text);
    ASSERT_FALSE(read.has_value()) << text;
    EXPECT_THAT(read.error().detail, HasSubstr("not a valid Reed-Solomon scheme"));
  }
}

}  // namespace
}  // namespace predastore
