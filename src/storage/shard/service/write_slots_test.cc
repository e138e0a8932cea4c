#include "shard/service/write_slots.h"

#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <vector>

#include "base/overload.h"
#include "env/testing/fakes.h"

namespace predastore::shard {
namespace {

class WriteSlotsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (int i = 0; i < 4; ++i) ASSERT_TRUE(slots_->try_acquire(add_write()));
  }
  WriteSlot& add_write() {
    return writes_.emplace_back([this, number = writes_.size()] { preempted_.push_back(number); });
  }
  void wait_for_clients(std::uint64_t written_bytes) {
    for (WriteSlot& write : writes_) write.mark_idle(world_.clock.now(), written_bytes);
  }
  Result<void> acquire(Duration timeout) {
    return world_.run(slots_->acquire(add_write(), world_.clock.now() + timeout));
  }

  fakes::TestWorld world_;
  std::shared_ptr<WriteSlots> slots_ = std::make_shared<WriteSlots>(world_.clock, 4U);
  std::deque<WriteSlot> writes_;
  std::vector<std::size_t> preempted_;
};

TEST_F(WriteSlotsTest, the_newest_slow_writes_are_preempted_and_the_oldest_half_is_not) {
  wait_for_clients(1000);
  EXPECT_TRUE(acquire(1s));
  EXPECT_TRUE(acquire(1s));
  EXPECT_TRUE(is_overload(acquire(1min).error()));
  EXPECT_EQ(preempted_, (std::vector<std::size_t>{3, 2}));
}

TEST_F(WriteSlotsTest, slow_writes_keep_their_slots_while_another_slot_is_free) {
  wait_for_clients(1000);
  writes_.pop_back();
  world_.clock.advance(1min);
  EXPECT_TRUE(acquire(1s));
  EXPECT_TRUE(preempted_.empty());
}

TEST_F(WriteSlotsTest, a_fast_write_is_preempted_only_after_a_long_pause) {
  wait_for_clients(4'000'000);
  EXPECT_TRUE(is_overload(acquire(1s).error()));
  EXPECT_TRUE(preempted_.empty());
  EXPECT_TRUE(acquire(2s));
}

// Uploads continue without a failed node, but not without an overloaded one.
TEST_F(WriteSlotsTest, a_stalled_peer_is_reported_as_a_failure_and_not_as_overload) {
  const Error error = acquire(3s).error();
  EXPECT_EQ(error.code, ErrorCode::Unavailable);
  EXPECT_FALSE(is_overload(error));
  EXPECT_TRUE(preempted_.empty());
}

TEST_F(WriteSlotsTest, the_queue_behind_slow_writes_is_bounded) {
  wait_for_clients(1000);
  world_.clock.advance(1s);
  TaskGroup waiting{world_.loop.get_executor(), world_.clock};
  for (int i = 0; i < 200; ++i)
    waiting.spawn(slots_->acquire(add_write(), world_.clock.now() + 1s));
  world_.settle();
  EXPECT_EQ(waiting.running(), 64U);
  EXPECT_TRUE(is_overload(world_.run(waiting.join()).error()));
}

}  // namespace
}  // namespace predastore::shard
