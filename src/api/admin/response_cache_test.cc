#include "admin/response_cache.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "env/testing/fakes.h"

namespace predastore::admin {
namespace {

class ResponseCacheTest : public ::testing::Test {
 protected:
  using Pending = std::shared_ptr<std::optional<Result<Response>>>;

  // Takes as long as a status with a node that is down. The body is the number of the invocation.
  Task<Result<Response>> handle() {
    Response response{.body = std::to_string(++invocations_)};
    co_await sleep_for(world_.clock, 1500ms);
    co_return response;
  }
  Pending start() {
    auto result = std::make_shared<Pending::element_type>();
    world_.start(cache_.fetch(route_, [this] { return handle(); }), result);
    world_.settle();
    return result;
  }
  std::string finish(const Pending& result) {
    EXPECT_TRUE(world_.run_until([&] { return result->has_value(); }, 10s));
    return result->value().value().body;
  }

  fakes::TestWorld world_;
  const Route route_{};
  ResponseCache cache_{world_.clock};
  int invocations_ = 0;
};

TEST_F(ResponseCacheTest, concurrent_and_recent_callers_share_one_response) {
  std::vector<Pending> callers;
  for (int i = 0; i < 100; ++i) callers.push_back(start());
  for (const Pending& caller : callers) EXPECT_EQ(finish(caller), "1");
  EXPECT_EQ(finish(start()), "1");
  world_.clock.advance(1s);
  EXPECT_EQ(finish(start()), "2");
}

TEST_F(ResponseCacheTest, a_slow_refresh_delays_only_the_caller_that_started_it) {
  finish(start());
  world_.clock.advance(2s);
  const Pending refreshing = start();
  const Pending other = start();
  EXPECT_TRUE(other->has_value());
  EXPECT_EQ(finish(other), "1");
  EXPECT_EQ(finish(refreshing), "2");
}

TEST_F(ResponseCacheTest, a_response_from_before_a_change_is_not_shared) {
  const Pending before = start();
  cache_.invalidate();
  const Pending after = start();
  EXPECT_EQ(finish(before), "1");
  EXPECT_EQ(finish(after), "2");
}

}  // namespace
}  // namespace predastore::admin
