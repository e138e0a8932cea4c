#include "console/sign_in_limiter.h"

#include <gtest/gtest.h>

#include <vector>

namespace predastore::console {
namespace {

TEST(SignInLimiter, the_delay_doubles_from_the_fifth_failure_up_to_a_minute) {
  SignInLimiter limiter;
  Instant now{};
  std::vector<std::int64_t> delays;
  for (int i = 0; i < 12; ++i) {
    limiter.record_failure("key", now);
    delays.push_back(limiter.wait_time("key", now).count());
    now += limiter.wait_time("key", now);
    EXPECT_EQ(limiter.wait_time("key", now), 0s);
  }
  EXPECT_EQ(delays, (std::vector<std::int64_t>{0, 0, 0, 0, 1, 2, 4, 8, 16, 32, 60, 60}));
  now += 15min;
  limiter.record_failure("key", now);
  EXPECT_EQ(limiter.wait_time("key", now), 0s);
}

TEST(SignInLimiter, a_flood_of_other_subjects_does_not_release_one) {
  SignInLimiter limiter;
  for (int i = 0; i < 5; ++i) limiter.record_failure("0", {});
  for (std::size_t i = 1; i < SignInLimiter::kSubjectsMax + 10; ++i)
    limiter.record_failure(std::to_string(i), {});
  EXPECT_EQ(limiter.wait_time("0", {}), 1s);
  EXPECT_EQ(limiter.wait_time("1", {}), 0s);
}

}  // namespace
}  // namespace predastore::console
