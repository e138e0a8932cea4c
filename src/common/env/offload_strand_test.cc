#include "env/offload_strand.h"

#include <gtest/gtest.h>

#include "env/call_on.h"
#include "env/host.h"
#include "env/run_task.h"

namespace predastore {
namespace {

class OffloadStrandTest : public ::testing::Test {
 protected:
  void TearDown() override {
    if (!strand_->is_closed()) strand_->close([] {});
  }
  // The thread on which a task of the strand continues after a timer.
  std::thread::id find_thread() {
    return run_until_done(host_.loop, call_on(strand_->executor(), [this] { return nap(); }));
  }
  Task<std::thread::id> nap() {
    co_await sleep_for(*strand_, 1ms);
    EXPECT_TRUE(strand_->is_on_loop());
    co_return std::this_thread::get_id();
  }

  ProductionHost host_{1};
  std::shared_ptr<OffloadStrand> strand_ =
      std::make_shared<OffloadStrand>(host_.environment(), host_.loop.io(), "test");
};

TEST_F(OffloadStrandTest, uses_its_thread_only_while_offloaded) {
  EXPECT_EQ(find_thread(), std::this_thread::get_id());
  strand_->offload_until(kNever);
  EXPECT_NE(find_thread(), std::this_thread::get_id());
  strand_->offload_until(strand_->now());
  EXPECT_EQ(find_thread(), std::this_thread::get_id());
  EXPECT_FALSE(strand_->is_on_loop());
}

TEST_F(OffloadStrandTest, keeps_the_order_in_both_directions_while_it_moves) {
  constexpr int kCount = 20'000;
  int on_strand = 0;
  int at_home = 0;
  for (int i = 0; i < kCount; ++i) {
    strand_->offload_until(i % 100 < 50 ? kNever : Instant::min());
    strand_->post([&, i] {
      EXPECT_EQ(on_strand++, i);
      strand_->post_home([&at_home, i] { EXPECT_EQ(at_home++, i); });
    });
    host_.loop.io().poll();
    EXPECT_GE(strand_->run_now([&] { return on_strand; }), at_home);
  }
  while (at_home < kCount) host_.loop.run_one();
}

TEST_F(OffloadStrandTest, close_loses_no_handler) {
  std::string order;
  strand_->offload_until(kNever);
  strand_->post([&] { order += 'a'; });
  host_.loop.io().poll();
  strand_->close([&] {
    order += 'b';
    strand_->post([&] { order += 'c'; });
  });
  EXPECT_EQ(order, "abc");
  strand_->post([&] { order += 'd'; });
  host_.loop.io().poll();
  EXPECT_EQ(order, "abcd");
}

}  // namespace
}  // namespace predastore
