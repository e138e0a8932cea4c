#include "jobs/worker_pool.h"

#include <gtest/gtest.h>

#include <vector>

#include "env/testing/fakes.h"

namespace predastore::jobs {
namespace {

// Three nodes with two slots each.
class WorkerPoolTest : public ::testing::Test {
 protected:
  using Numbers = std::vector<std::uint64_t>;

  void SetUp() override { open(true); }
  void open(bool waits_if_all_failed) {
    pool_.emplace(world_.clock, WorkerPool::Options{[](NodeId) { return std::size_t{2}; }, 5s,
                                                    waits_if_all_failed});
    pool_->set_nodes({NodeId{1}, NodeId{2}, NodeId{3}});
  }
  Numbers reserve(std::size_t count) {
    Numbers nodes;
    while (nodes.size() < count) nodes.push_back(world_.run(pool_->reserve(request_))->value());
    return nodes;
  }
  void release(const Numbers& nodes, bool has_failed) {
    for (const std::uint64_t node : nodes) pool_->release(NodeId{node}, has_failed);
  }
  Task<void> reserve_into(std::uint64_t* node) {
    const auto reserved = co_await pool_->reserve(request_);
    *node = reserved->value();
  }
  Duration elapsed() const { return world_.clock.now() - start_; }

  fakes::TestWorld world_;
  const Instant start_ = world_.clock.now();
  std::optional<WorkerPool> pool_;
  WorkerPool::Request request_;
};

TEST_F(WorkerPoolTest, the_least_busy_node_is_next_and_equal_nodes_take_turns) {
  release(reserve(1), false);
  EXPECT_EQ(reserve(3), (Numbers{2, 3, 1}));
  release({3}, false);
  EXPECT_EQ(pool_->busy_node_count(), 2U);
  EXPECT_EQ(reserve(1), Numbers{3});
}

TEST_F(WorkerPoolTest, preferred_nodes_are_filled_first_unless_they_are_down) {
  const std::vector preferred{NodeId{9}, NodeId{3}};
  request_.preferred = preferred;
  EXPECT_EQ(reserve(3), (Numbers{3, 3, 1}));
}

TEST_F(WorkerPoolTest, a_required_node_is_awaited_although_others_are_idle) {
  request_.required = NodeId{2};
  release(reserve(1), true);
  EXPECT_EQ(reserve(2), (Numbers{2, 2}));
  EXPECT_EQ(elapsed(), 5s);
}

TEST_F(WorkerPoolTest, a_failed_node_gets_no_work_during_its_pause) {
  release(reserve(1), true);
  EXPECT_EQ(reserve(5), (Numbers{2, 3, 2, 3, 1}));
  EXPECT_EQ(elapsed(), 5s);
}

TEST_F(WorkerPoolTest, an_option_decides_whether_work_waits_after_all_nodes_have_failed) {
  for (const bool waits : {false, true}) {
    open(waits);
    release(reserve(3), true);
    reserve(1);
    EXPECT_EQ(elapsed(), waits ? 5s : 0s);
  }
}

TEST_F(WorkerPoolTest, waiting_requests_get_released_slots_in_order_of_arrival) {
  reserve(6);
  Numbers nodes(2);
  TaskGroup waiting{world_.loop.get_executor(), world_.clock};
  for (std::uint64_t& node : nodes) waiting.spawn(reserve_into(&node));
  world_.settle();
  release({3}, false);
  world_.settle();
  EXPECT_EQ(nodes, (Numbers{3, 0}));
  release({1}, false);
  EXPECT_TRUE(world_.run(waiting.join()));
  EXPECT_EQ(nodes, (Numbers{3, 1}));
  EXPECT_EQ(elapsed(), 0s);
}

TEST_F(WorkerPoolTest, cancellation_ends_the_wait) {
  reserve(6);
  bool is_cancelled = false;
  request_.is_cancelled = &is_cancelled;
  (void)world_.clock.call_at(start_ + 1s, [&is_cancelled] { is_cancelled = true; });
  EXPECT_EQ(world_.run(pool_->reserve(request_)).error().code, ErrorCode::Cancelled);
}

TEST_F(WorkerPoolTest, a_failed_callback_keeps_neither_a_slot_nor_its_turn) {
  for (auto* callback : {&request_.prepare, &request_.poll}) {
    *callback = []() -> Task<Result<void>> { co_return make_error(ErrorCode::Io, "failed"); };
    EXPECT_EQ(world_.run(pool_->reserve(request_)).error().code, ErrorCode::Io);
    *callback = nullptr;
  }
  EXPECT_EQ(reserve(6), (Numbers{1, 2, 3, 1, 2, 3}));
}

}  // namespace
}  // namespace predastore::jobs
