#include "events/token.h"

#include <gtest/gtest.h>

namespace predastore::events {
namespace {

constexpr std::string_view kStoredToken =
    "01d9e07608ec7aed4979bbe341e8030000000000002a00000000000000d3c66aea";

TEST(FeedToken, tokens_that_readers_have_stored_stay_valid) {
  FeedToken token = FeedToken::of_bucket("photos", Incarnation{7});
  token.era = 1000;
  token.sequence = 42;
  EXPECT_EQ(encode_token(token), kStoredToken);
  EXPECT_EQ(decode_token(kStoredToken), token);

  constexpr std::string_view kWithHistory =
      "02d9e07608ec7aed4979bbe341e8030000000000002a0000000000000009000000000000002ed358cc";
  token.history = 9;
  EXPECT_EQ(encode_token(token), kWithHistory);
  EXPECT_EQ(decode_token(kWithHistory), token);
}

TEST(FeedToken, a_changed_or_truncated_token_is_rejected) {
  for (std::size_t i = 0; i < kStoredToken.size(); ++i) {
    std::string changed{kStoredToken};
    changed[i] = changed[i] == '0' ? '1' : '0';
    EXPECT_FALSE(decode_token(changed)) << i;
    EXPECT_FALSE(decode_token(kStoredToken.substr(0, i))) << i;
  }
}

}  // namespace
}  // namespace predastore::events
