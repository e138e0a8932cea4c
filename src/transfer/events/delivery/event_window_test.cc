#include "events/delivery/event_window.h"

#include <gtest/gtest.h>

#include "env/testing/fakes.h"
#include "meta/feed.h"

namespace predastore::notify {
namespace {

class EventWindowTest : public ::testing::Test {
 protected:
  using Numbers = std::vector<std::uint64_t>;

  // One event for each character, which is its key. "?" is a test event.
  void read(std::string_view keys) {
    meta::pb::FeedPage page;
    for (const char key : keys) {
      meta::pb::Change& change = *page.add_changes();
      change.set_sequence(next_++);
      if (key == '?') continue;
      change.set_kind(static_cast<std::uint32_t>(meta::ChangeKind::put));
      change.set_key(std::string(1, key));
    }
    page.set_next(next_);
    window_.add(page);
  }
  void reload(std::size_t count_max) {
    const EventWindow::Reload planned = window_.plan_reload(count_max);
    meta::pb::FeedPage page;
    for (const std::uint64_t sequence : planned.sequences) {
      meta::pb::Change& change = *page.add_changes();
      change.set_sequence(sequence);
      change.set_kind(static_cast<std::uint32_t>(meta::ChangeKind::put));
      change.set_key(planned.key);
    }
    window_.add(planned, page);
  }
  static Numbers numbers(const EventWindow::Batch& batch) {
    Numbers all;
    for (const auto* change : batch) all.push_back(change->sequence());
    return all;
  }

  EventWindow window_;
  std::uint64_t next_ = 1;
};

TEST_F(EventWindowTest, a_failing_event_holds_its_key_but_no_other_key) {
  read("abab");
  window_.fail(window_.take_unsent(1), Instant{});
  window_.acknowledge(window_.take_unsent(9));
  window_.acknowledge(window_.take_unsent(9));
  EXPECT_EQ(window_.size(), 1U);
  EXPECT_FALSE(window_.has_unsent());
  EXPECT_FALSE(window_.needs_reload());
  window_.release_retries(window_.next_retry());
  window_.acknowledge(window_.take_retry());
  EXPECT_TRUE(window_.needs_reload());
  EXPECT_FALSE(window_.has_failures());
}

TEST_F(EventWindowTest, progress_passes_a_failing_key_whose_later_events_are_parked) {
  read("aab");
  window_.fail(window_.take_unsent(1), Instant{});
  window_.acknowledge(window_.take_unsent(9));
  read("a");
  EXPECT_EQ(window_.size(), 1U);
  const meta::pb::AdvanceFeed first = window_.progress();
  EXPECT_EQ(first.cursor(), 4U);
  EXPECT_EQ(Numbers(first.delivered().begin(), first.delivered().end()), Numbers{3});
  window_.release_retries(window_.next_retry());
  window_.acknowledge(window_.take_retry());  // while the command is in flight
  window_.on_stored(first);
  const meta::pb::AdvanceFeed second = window_.progress();
  EXPECT_EQ(Numbers(second.delivered().begin(), second.delivered().end()), Numbers{1});
  EXPECT_EQ(window_.plan_reload(9).sequences, (Numbers{2, 4}));
  window_.drop_below(5);
  EXPECT_TRUE(window_.is_empty());
  EXPECT_FALSE(window_.needs_reload());
}

TEST_F(EventWindowTest, only_the_last_progress_passes_an_event_in_flight) {
  read("ab");
  window_.take_unsent(1);
  window_.acknowledge(window_.take_unsent(1));
  EXPECT_EQ(window_.progress().cursor(), 1U);
  EXPECT_EQ(window_.progress(true).cursor(), 3U);
}

TEST_F(EventWindowTest, a_test_event_is_alone_and_a_batch_has_each_key_once) {
  read("?abac");
  EXPECT_EQ(numbers(window_.take_unsent(9)), Numbers{1});
  EXPECT_EQ(numbers(window_.take_unsent(9)), (Numbers{2, 3, 5}));
}

TEST_F(EventWindowTest, only_an_event_that_was_sent_alone_is_rejected) {
  read("ab");
  window_.reject(window_.take_unsent(9));
  EXPECT_TRUE(window_.progress().rejected().empty());
  window_.acknowledge(window_.take_retry());
  window_.reject(window_.take_retry());
  ASSERT_EQ(window_.progress().rejected_size(), 1);
  EXPECT_EQ(window_.progress().rejected(0), 2U);
  window_.drop_below(window_.cursor());
  EXPECT_TRUE(window_.progress().rejected().empty());
}

TEST_F(EventWindowTest, a_dropped_event_in_flight_is_neither_overtaken_nor_retried) {
  read("aaa");
  const auto first = window_.take_unsent(9);
  window_.drop_below(3);
  EXPECT_FALSE(window_.has_unsent());
  window_.fail(first, Instant{});
  EXPECT_EQ(window_.next_retry(), kNever);
  EXPECT_EQ(numbers(window_.take_unsent(9)), Numbers{3});
}

TEST_F(EventWindowTest, random_outcomes_keep_the_order_of_each_key) {
  fakes::TestRandom random{1};
  std::map<std::uint64_t, char> pending;
  std::vector<EventWindow::Batch> in_flight;
  for (int step = 0; step < 5000 || !window_.is_empty(); ++step) {
    ASSERT_LT(step, 20'000);
    const Instant now{step * 1s};
    if (step < 5000 && random.below(3) == 0)
      read(std::string(1, pending[next_] = static_cast<char>('a' + random.below(5))));
    if (random.below(100) == 0) {
      window_.drop_below(std::min(next_, window_.cursor() + random.below(4)));
      pending.erase(pending.begin(), pending.lower_bound(window_.stored_cursor()));
    }
    if (window_.needs_reload()) reload(3);
    window_.release_retries(now);
    const auto taken = window_.has_due_retry() ? window_.take_retry() : window_.take_unsent(2);
    for (const auto* change : taken) {
      const auto oldest =
          std::ranges::find(pending, change->key()[0], &decltype(pending)::value_type::second);
      ASSERT_TRUE(oldest != pending.end() && oldest->first == change->sequence());
    }
    if (!taken.empty()) in_flight.push_back(taken);
    if (in_flight.empty() || random.below(3) == 0) continue;
    std::swap(in_flight.back(), in_flight[random.below(in_flight.size())]);
    if (random.below(3) == 0) {
      window_.fail(in_flight.back(), now);
    } else {
      for (const std::uint64_t sequence : numbers(in_flight.back())) pending.erase(sequence);
      window_.acknowledge(in_flight.back());
    }
    in_flight.pop_back();
    ASSERT_TRUE(pending.empty() || !window_.is_empty());
  }
  EXPECT_TRUE(pending.empty());
  EXPECT_EQ(window_.size_bytes(), 0U);
}

}  // namespace
}  // namespace predastore::notify
