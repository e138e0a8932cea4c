#include "s3/throttling/rate_limiter.h"

#include <gtest/gtest.h>

#include "env/testing/fakes.h"
#include "s3/auth/testing/test_support.h"
#include "s3/throttling/paced_exchange.h"

namespace predastore::s3 {
namespace {

class RateLimits : public ::testing::Test {
 protected:
  S3Result<RateLimiter::Bandwidth> admit(const char* user, bool is_transfer = true) {
    access::Identity caller;
    caller.unique_id = user;
    caller.rate_limit = limit_;
    return limiter_.admit(caller, is_transfer, world_.clock.now());
  }
  int count_admitted(const char* user) {
    int count = 0;
    for (int i = 0; i < 100; ++i) count += admit(user) ? 1 : 0;
    return count;
  }

  fakes::TestWorld world_;
  access::RateLimit limit_;
  RateLimiter limiter_{2};
};

TEST_F(RateLimits, a_user_gets_a_burst_of_one_second_and_then_the_rate) {
  limit_.requests_per_second = 10;
  EXPECT_EQ(count_admitted("a"), 10);
  EXPECT_EQ(limiter_.rejected_count(), 90U);
  EXPECT_EQ(count_admitted("b"), 10);
  world_.clock.advance(300ms);
  EXPECT_EQ(count_admitted("a"), 3);
  world_.clock.advance(1h);
  EXPECT_EQ(count_admitted("a"), 10);
  limit_.requests_per_second = 1;
  EXPECT_EQ(count_admitted("c"), 1);
  limit_.requests_per_second = UINT64_MAX;
  EXPECT_EQ(count_admitted("d"), 100);
}

TEST_F(RateLimits, transfers_are_capped_only_while_the_bandwidth_is_exhausted) {
  limit_.bytes_per_second = 1000;
  const auto first = *admit("a");
  world_.clock.advance(1h);
  auto second = *admit("a");
  EXPECT_EQ(first, second);
  EXPECT_TRUE(admit("a"));
  first->reserve(2000, world_.clock.now());
  EXPECT_EQ(admit("a").error().code, S3Code::SlowDown);
  EXPECT_EQ(*admit("a", false), nullptr);
  second.reset();
  EXPECT_TRUE(admit("a"));
}

TEST_F(RateLimits, both_directions_share_the_bandwidth) {
  limit_.bytes_per_second = 1000;
  auth_testing::FakeExchange inner;
  inner.fake_body.bytes = std::string(2000, 'x');
  PacedExchange exchange{inner, world_.clock};
  int released_turns = 0;
  exchange.pace(*admit("a"), [&] { ++released_turns; });
  const Instant start = world_.clock.now();
  ASSERT_TRUE(world_.run(exchange.write(Buffer::take(std::string(1000, 'x')))));
  EXPECT_EQ(released_turns, 0);
  ASSERT_TRUE(world_.run(exchange.write(Buffer::take(std::string(3000, 'x')))));
  EXPECT_EQ(world_.clock.now() - start, 3s);
  std::string received;
  while (received.size() < 2000) received += world_.run(exchange.body().read(4096))->text();
  EXPECT_EQ(world_.clock.now() - start, 5s);
  EXPECT_EQ(released_turns, 1);
}

TEST(ArchiveMembers, share_the_request_limit_and_wait_for_it) {
  RateLimiter limiter;
  const access::Identity caller{.unique_id = "user", .rate_limit = {10, 0}};
  const Instant now = Instant{} + 1h;
  for (int i = 0; i < 29; ++i) limiter.reserve_request(caller, now);
  EXPECT_EQ(limiter.reserve_request(caller, now), now + 2s);
  EXPECT_FALSE(limiter.admit(caller, false, now + 2s));
  EXPECT_EQ(limiter.reserve_request(access::Identity{}, now), now);
}

}  // namespace
}  // namespace predastore::s3
