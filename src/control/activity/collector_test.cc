#include "activity/collector.h"

#include <gtest/gtest.h>

#include <deque>
#include <memory>

#include "env/testing/fakes.h"
#include "net/memory_transport.h"

namespace predastore::activity {
namespace {

class SkewedClock final : public Clock {
 public:
  explicit SkewedClock(Clock& base) : base_(base) {}
  Instant now() const override { return base_.now(); }
  WallTime wall_now() const override {
    return WallTime{1'800'000'001s} + skew + 1ms * (now().time_since_epoch() / 1ms);
  }
  TimerId call_at(Instant when, std::function<void()> callback) override {
    return base_.call_at(when, std::move(callback));
  }
  void cancel(TimerId id) override { base_.cancel(id); }

  std::chrono::milliseconds skew{};

 private:
  Clock& base_;
};

Task<void> respond_late(Clock* clock, Duration delay, Collector* collector, rpc::Call call) {
  if (delay > 0s) co_await sleep_for(*clock, delay);
  co_await collector->answer(std::move(call));
}

struct TestNode {
  TestNode(Environment base, net::MemoryNetwork& network, NodeId id, TaskGroup& tasks)
      : clock(base.clock),
        env{base.executor, clock, base.random, base.files, base.blocking},
        transport(network.endpoint(id)),
        server(env, *transport),
        client(env, *transport),
        collector(env, id, client, tasks) {
    for (const rpc::MessageType type :
         {rpc::MessageType::fetch_activity, rpc::MessageType::read_trace}) {
      server.handle(type, [this](rpc::Call call) {
        ++calls;
        return respond_late(&clock, delay, &collector, std::move(call));
      });
    }
    tasks.spawn(server.run());
  }

  SkewedClock clock;
  Environment env;
  std::unique_ptr<net::Transport> transport;
  rpc::Server server;
  rpc::Client client;
  Collector collector;
  int calls = 0;
  Duration delay{};
};

class CollectorTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const NodeId id : ids_) nodes_.emplace_back(env_, network_, id, tasks_);
  }
  void TearDown() override {
    for (TestNode& node : nodes_) tasks_.spawn(node.transport->stop());
    EXPECT_TRUE(world_.run(tasks_.join()));
  }

  void pass(Duration duration) {
    for (const Instant end = world_.clock.now() + duration; world_.clock.now() < end;) {
      world_.clock.advance(100ms);
      world_.settle();
    }
  }
  void count_reads(std::size_t node, int count, Duration latency = 1ms) {
    for (int i = 0; i < count; ++i)
      nodes_[node].collector.recorder().count_request(RequestClass::read, 200, latency, 10);
  }
  ClusterActivity fetch() { return world_.run(nodes_[0].collector.fetch_activity(ids_)); }
  static Counters all_reads(const ClusterActivity& activity) {
    Counters sum;
    for (SlotNumber i = 0; i < static_cast<SlotNumber>(kSlotCount); ++i) {
      if (const Slot* slot = activity.slots->find(activity.first + i))
        sum.add(slot->of(RequestClass::read));
    }
    return sum;
  }
  ClusterTrace poll(const TraceCursor& cursor, std::size_t through = 0) {
    return world_.run(nodes_[through].collector.fetch_trace(ids_, {}, cursor));
  }

  fakes::TestWorld world_;
  fakes::TestDisk disk_;
  fakes::TestFiles files_{disk_};
  Environment env_ = world_.env(files_);
  net::MemoryNetwork network_{env_};
  TaskGroup tasks_{env_.executor, env_.clock};
  std::vector<NodeId> ids_{NodeId{1}, NodeId{2}, NodeId{3}};
  std::deque<TestNode> nodes_;
};

TEST_F(CollectorTest, percentiles_come_from_the_sum_of_the_histograms) {
  count_reads(0, 97, 1ms);
  count_reads(1, 3, 400ms);
  pass(2s);
  const Counters reads = all_reads(fetch());
  EXPECT_EQ(reads.requests, 100U);
  EXPECT_EQ(reads.bytes, 1000U);
  EXPECT_NEAR(static_cast<double>(reads.latency.percentile_us(50)), 1e3, 130);
  EXPECT_NEAR(static_cast<double>(reads.latency.percentile_us(99)), 4e5, 52e3);
}

TEST_F(CollectorTest, peers_are_queried_once_per_slot_and_only_on_demand) {
  pass(20s);
  EXPECT_EQ(nodes_[1].calls, 0);
  for (int i = 0; i < 100; ++i) fetch();
  EXPECT_EQ(nodes_[1].calls, 1);
}

TEST_F(CollectorTest, each_slot_is_added_once_and_leaves_after_ten_minutes) {
  for (std::uint64_t round = 1; round <= 5; ++round) {
    count_reads(1, 1);
    pass(2s);
    EXPECT_EQ(all_reads(fetch()).requests, round);
  }
  pass(10min - 4s);
  EXPECT_EQ(all_reads(fetch()).requests, 2U);  // the slots of the last two rounds
}

TEST_F(CollectorTest, a_hanging_node_delays_one_poll_briefly_and_catches_up_later) {
  count_reads(1, 1);
  count_reads(2, 10);
  nodes_[2].delay = 5s;
  for (const Duration delay_max : {300ms, 0ms, 0ms}) {
    pass(2s);
    const Instant start = world_.clock.now();
    const ClusterActivity activity = fetch();
    EXPECT_LE(world_.clock.now() - start, delay_max);
    EXPECT_EQ(activity.missing_nodes, std::vector{NodeId{3}});
    EXPECT_EQ(all_reads(activity).requests, 1U);
  }
  nodes_[2].delay = 0s;
  pass(2s);
  fetch();
  pass(2s);
  const ClusterActivity activity = fetch();
  EXPECT_TRUE(activity.missing_nodes.empty());
  EXPECT_EQ(all_reads(activity).requests, 11U);
}

TEST_F(CollectorTest, a_wrong_clock_hides_no_requests) {
  nodes_[1].clock.skew = 3h;
  nodes_[2].clock.skew = -3h;
  for (std::uint64_t round = 1; round <= 3; ++round) {
    count_reads(1, 1);
    count_reads(2, 1);
    pass(2s);
    EXPECT_EQ(all_reads(fetch()).requests, 2 * round);
  }
}

TEST_F(CollectorTest, a_trace_continues_through_another_node_and_after_an_outage) {
  const TraceCursor start = poll({}).cursor;
  nodes_[1].collector.tracer().add({.key = "a"});
  nodes_[2].collector.tracer().add({.key = "b"});
  network_.down(NodeId{3});
  const ClusterTrace during = poll(start, 1);
  EXPECT_EQ(during.batches.at(NodeId{2})->records.at(0).key, "a");
  EXPECT_FALSE(during.batches.at(NodeId{3}));
  network_.up(NodeId{3});
  const ClusterTrace after = poll(*decode_trace_cursor(encode_trace_cursor(during.cursor)));
  EXPECT_TRUE(after.batches.at(NodeId{2})->records.empty());
  EXPECT_EQ(after.batches.at(NodeId{3})->records.at(0).key, "b");
  EXPECT_TRUE(after.interrupted_nodes.empty());
}

TEST_F(CollectorTest, an_expired_trace_is_reported_as_interrupted) {
  const TraceCursor start = poll({}).cursor;
  pass(kTraceExpiry + 1s);
  nodes_[1].collector.tracer().add({.key = "lost"});
  EXPECT_EQ(poll(start).interrupted_nodes, std::set{NodeId{2}});
}

TEST(LatencyHistogramTest, percentiles_are_within_13_percent) {
  for (std::int64_t us = 16; us < 3'600'000'000; us += us / 7 + 1) {
    LatencyHistogram histogram;
    histogram.add(1us * us);
    EXPECT_NEAR(static_cast<double>(histogram.percentile_us(99)) / static_cast<double>(us), 1,
                0.13);
  }
  EXPECT_EQ(LatencyHistogram{}.percentile_us(50), 0U);
}

TEST(ActivityMessages, a_slot_report_round_trips_and_truncation_is_rejected) {
  SlotReport report{1000, {Slot{998}}};
  report.slots[0].of(RequestClass::write) = {1, 2, 3, 4};
  report.slots[0].of(RequestClass::write).latency.add(100h);
  const std::string bytes = encode_slot_report(report);
  EXPECT_EQ(decode_slot_report(as_bytes(bytes))->slots, report.slots);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(decode_slot_report(as_bytes(bytes).first(size)));
}

}  // namespace
}  // namespace predastore::activity
