#include "env/timer_heap.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>

#include "env/testing/fakes.h"

namespace predastore {
namespace {

Instant at(std::uint64_t milliseconds) { return Instant{std::chrono::milliseconds{milliseconds}}; }

TEST(TimerHeap, gives_timers_by_time_and_then_by_age_whatever_is_cancelled) {
  fakes::TestRandom random{7};
  TimerHeap timers;
  std::map<std::pair<Instant, TimerHeap::Id>, int> model;
  int taken = 0;
  for (int step = 0; step < 20'000; ++step) {
    const std::uint64_t choice = random.below(5);
    if (choice < 3 || model.empty()) {
      const Instant when = at(random.below(50));
      const auto id = timers.add(when, [&taken, step] { taken = step; });
      ASSERT_TRUE(model.emplace(std::pair{when, id}, step).second);
    } else if (choice == 3) {
      auto victim = model.lower_bound({at(random.below(50)), 0});
      if (victim == model.end()) victim = model.begin();
      timers.cancel(victim->first.second);
      timers.cancel(victim->first.second);
      model.erase(victim);
    } else {
      ASSERT_EQ(timers.earliest(), model.begin()->first.first);
      timers.take_earliest()();
      ASSERT_EQ(taken, model.begin()->second);
      model.erase(model.begin());
    }
    ASSERT_EQ(timers.empty(), model.empty());
  }
}

TEST(TimerHeap, what_a_cancelled_callback_holds_may_cancel_others) {
  TimerHeap timers;
  const auto second = timers.add(at(2), [] {});
  std::shared_ptr<void> held(&timers, [&](void*) { timers.cancel(second); });
  const auto first = timers.add(at(1), [held] {});
  held.reset();
  timers.cancel(first);
  EXPECT_TRUE(timers.empty());
  EXPECT_EQ(timers.earliest(), kNever);
}

}  // namespace
}  // namespace predastore
