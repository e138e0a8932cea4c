#include "meta/service/replica_reads.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>

#include "env/testing/fakes.h"
#include "net/memory_transport.h"

namespace predastore::meta {
namespace {

// Three replicas that respond with their number, and a fourth node that reads from them.
class ReplicaReadsTest : public ::testing::Test {
 protected:
  using Counts = std::map<std::string, int>;

  ReplicaReadsTest() {
    for (const NodeId node : replicas_) {
      transports_.push_back(network_.endpoint(node));
      servers_.push_back(std::make_unique<rpc::Server>(env_, *transports_.back()));
      servers_.back()->handle(rpc::MessageType::query,
                              std::bind_front(&ReplicaReadsTest::respond, this, node));
      tasks_.spawn(servers_.back()->run());
    }
    tasks_.spawn(reads_.run());
    pass(2s);
  }
  ~ReplicaReadsTest() override {
    reads_.stop();
    world_.run(stop());
    world_.settle();
  }
  Task<bool> stop() {
    co_await own_transport_->stop();
    for (const auto& transport : transports_) co_await transport->stop();
    (void)co_await tasks_.join();
    co_return true;
  }
  Task<void> respond(NodeId node, rpc::Call call) {
    if (node == slow_) co_await sleep_for(env_.clock, 2s);
    BufferChain body{Buffer::take(std::to_string(node.value()))};
    co_await call.answer(std::move(body));
  }
  Task<std::vector<NodeId>> find_replicas(Instant /*deadline*/) { co_return replicas_; }
  void pass(Duration time) {
    (void)world_.run_until([] { return false; }, time);
  }
  Counts read(int count) {
    Counts counts;
    for (int i = 0; i < count; ++i) {
      const auto response = world_.run(reads_.query(Buffer{}, env_.clock.now() + 10s));
      ++counts[response ? std::string{response->text()} : "leader"];
    }
    return counts;
  }

  fakes::TestWorld world_{1};
  fakes::TestDisk disk_;
  fakes::TestFiles files_{disk_};
  Environment env_ = world_.env(files_);
  net::MemoryNetwork network_{env_};
  std::vector<NodeId> replicas_{NodeId{1}, NodeId{2}, NodeId{3}};
  std::optional<NodeId> slow_;
  std::vector<std::unique_ptr<net::Transport>> transports_;
  std::vector<std::unique_ptr<rpc::Server>> servers_;
  std::unique_ptr<net::Transport> own_transport_ = network_.endpoint(NodeId{4});
  rpc::Client client_{env_, *own_transport_};
  ReplicaReads reads_{env_, &client_, std::bind_front(&ReplicaReadsTest::find_replicas, this)};
  TaskGroup tasks_{env_.executor, env_.clock};
};

TEST_F(ReplicaReadsTest, every_replica_gets_an_equal_share) {
  EXPECT_EQ(read(30), (Counts{{"1", 10}, {"2", 10}, {"3", 10}}));
  replicas_.clear();
  pass(2s);
  EXPECT_EQ(read(3), (Counts{{"leader", 3}}));
}

TEST_F(ReplicaReadsTest, a_slow_replica_delays_one_read_and_returns_when_it_has_recovered) {
  slow_ = NodeId{2};
  EXPECT_EQ(read(21), (Counts{{"1", 10}, {"3", 10}, {"leader", 1}}));
  pass(30s);
  EXPECT_EQ(read(20), (Counts{{"1", 10}, {"3", 10}}));
  slow_.reset();
  pass(5s);
  EXPECT_EQ(read(30), (Counts{{"1", 10}, {"2", 10}, {"3", 10}}));
}

}  // namespace
}  // namespace predastore::meta
