#include "env/loop_threads.h"

#include <gtest/gtest.h>

#include <atomic>
#include <string>

#include "env/call_on.h"
#include "env/run_task.h"
#include "env/sync.h"

namespace predastore {
namespace {

Task<std::thread::id> find_thread() { co_return std::this_thread::get_id(); }

Task<std::thread::id> find_thread_of(Executor loop) {
  return call_on(std::move(loop), [] { return find_thread(); });
}

Task<void> meet(Executor other, Executor home, std::vector<std::thread::id>* seen) {
  seen->push_back(co_await find_thread_of(other));
  seen->push_back(co_await find_thread());
  auto back = [home] { return find_thread_of(home); };
  seen->push_back(co_await call_on(other, std::move(back)));
}

TEST(LoopThreads, a_call_is_made_on_the_other_loop_and_its_caller_goes_on_at_home) {
  Loop home;
  LoopThreads others{2};
  std::vector<std::thread::id> seen;
  run_until_done(home, meet(others.loop(1).executor(), home.executor(), &seen));
  ASSERT_EQ(seen.size(), 3U);
  EXPECT_NE(seen[0], std::this_thread::get_id());
  EXPECT_EQ(seen[1], std::this_thread::get_id());
  EXPECT_EQ(seen[2], std::this_thread::get_id());
}

struct Use {
  std::atomic<std::int64_t> in_use = 0;
  std::atomic<std::int64_t> most = 0;
  std::atomic<int> refused = 0;
};

// Some of them lose patience.
Task<void> use_often(Semaphore* semaphore, Clock* clock, Use* use, std::uint64_t count) {
  for (int i = 0; i < 300; ++i) {
    const Instant deadline = i % 10 == 0 ? clock->now() + 50us : kNever;
    if (!co_await semaphore->acquire(count, deadline)) {
      ++use->refused;
      continue;
    }
    const SemaphoreHold hold{*semaphore, count};
    const auto now = use->in_use += static_cast<std::int64_t>(count);
    for (auto most = use->most.load(); now > most && !use->most.compare_exchange_weak(most, now);)
      continue;
    co_await sleep_until(*clock, clock->now());
    use->in_use -= static_cast<std::int64_t>(count);
  }
}

Task<void> use_on(Loop* loop, std::shared_ptr<SharedCount> count, Use* use) {
  Semaphore semaphore{loop->executor(), loop->clock(), std::move(count)};
  TaskGroup group{loop->executor(), loop->clock()};
  for (std::uint64_t size = 1; size <= 7; ++size)
    group.spawn(use_often(&semaphore, &loop->clock(), use, size));
  (void)co_await group.join();
}

Task<void> use_on_all(Loop* home, LoopThreads* others, std::shared_ptr<SharedCount> count,
                      Use* use) {
  TaskGroup group{home->executor(), home->clock()};
  group.spawn(use_on(home, count, use));
  for (std::size_t i = 0; i < others->size(); ++i) {
    Loop* const loop = &others->loop(i);
    auto call = [loop, count, use] { return use_on(loop, count, use); };
    group.spawn(call_on(loop->executor(), std::move(call)));
  }
  (void)co_await group.join();
}

TEST(LoopThreads, take_no_more_from_a_shared_count_than_there_is) {
  Loop home;
  LoopThreads others{2};
  const auto count = std::make_shared<SharedCount>(10);
  Use use;
  run_until_done(home, use_on_all(&home, &others, count, &use));
  EXPECT_EQ(use.in_use, 0);
  EXPECT_LE(use.most, 10);
  EXPECT_GE(use.most, 7);
  const Semaphore all{home.executor(), home.clock(), count};
  EXPECT_EQ(all.available(), 10U);
  EXPECT_FALSE(all.has_waiters());
}

Task<void> notify(Signal* signal) {
  signal->notify_all();
  co_return;
}

Task<void> notify_on(Executor loop, Signal* signal) {
  return call_on(std::move(loop), [signal] { return notify(signal); });
}

TEST(LoopThreadsDeathTest, a_call_on_the_wrong_loop_is_found_every_time) {
  ::testing::FLAGS_gtest_death_test_style = "threadsafe";
  const auto call = [] {
    Loop home;
    LoopThreads others{1};
    Signal signal{home.clock()};
    run_until_done(home, notify_on(others.loop(0).executor(), &signal));
  };
  EXPECT_DEATH(call(), "is_on_loop");
}

}  // namespace
}  // namespace predastore
