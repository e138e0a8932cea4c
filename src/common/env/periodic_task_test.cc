#include "env/periodic_task.h"

#include <gtest/gtest.h>

#include "env/testing/fakes.h"

namespace predastore {
namespace {

// Each run takes one second.
struct CountingTask final : PeriodicTask {
  explicit CountingTask(Clock& clock) : PeriodicTask(clock, {"count", 1min, true}) {}
  bool is_enabled() const override { return is_leader; }
  Task<Result<void>> run_once() override {
    ++runs;
    (void)co_await sleep_for(1s);
    co_return result;
  }

  bool is_leader = true;
  int runs = 0;
  Result<void> result;
};

class PeriodicTaskTest : public ::testing::Test {
 protected:
  void SetUp() override {
    group_.spawn(task_.run());
    world_.settle();
  }
  // A stop takes no simulated time, during a run or between two.
  void TearDown() override {
    task_.stop();
    world_.settle();
    EXPECT_EQ(group_.running(), 0U);
  }

  fakes::TestWorld world_;
  CountingTask task_{world_.clock};
  TaskGroup group_{world_.loop.get_executor(), world_.clock};
};

TEST_F(PeriodicTaskTest, an_error_is_kept_until_a_run_succeeds) {
  task_.result = ErrorCode::Unavailable;
  ASSERT_TRUE(world_.run_until([&] { return task_.runs == 2; }, 2min));
  EXPECT_TRUE(task_.last_error());
  task_.result = {};
  EXPECT_TRUE(world_.run_until([&] { return !task_.last_error(); }, 2s));
}

TEST_F(PeriodicTaskTest, a_wake_during_a_run_starts_one_more_run) {
  task_.wake();
  task_.wake();
  world_.settle();
  EXPECT_EQ(task_.runs, 1);
  EXPECT_TRUE(world_.run_until([&] { return task_.runs == 2; }, 2s));
  EXPECT_FALSE(world_.run_until([&] { return task_.runs == 3; }, 20s));
}

TEST_F(PeriodicTaskTest, a_disabled_task_skips_its_runs) {
  task_.is_leader = false;
  world_.run_for(10min);
  EXPECT_EQ(task_.runs, 1);
}

}  // namespace
}  // namespace predastore
