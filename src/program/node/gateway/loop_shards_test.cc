#include "node/gateway/loop_shards.h"

#include <gtest/gtest.h>

#include "env/host.h"
#include "env/run_task.h"
#include "env/testing/fakes.h"
#include "net/memory_transport.h"

namespace predastore::node {
namespace {

constexpr NodeId kSelf{1};
constexpr NodeId kOther{2};

// Counts what comes the way through the home loop.
class HomeShards final : public shard::ShardService {
 public:
  int calls = 0;
  Task<Result<std::unique_ptr<shard::ShardWriter>>> create(NodeId, shard::PooledKey,
                                                           shard::ShardStamp, RoleSet,
                                                           Instant) override {
    ++calls;
    co_return make_error(ErrorCode::NotFound);
  }
  Task<Result<std::vector<shard::Segment>>> fetch(NodeId, shard::PooledKey, WriteId, SegmentIndex,
                                                  std::uint16_t, Instant) override {
    ++calls;
    co_return make_error(ErrorCode::NotFound);
  }
  Task<Result<shard::ShardInfo>> stat(NodeId, shard::PooledKey, Instant) override {
    ++calls;
    co_return make_error(ErrorCode::NotFound);
  }
  Task<Result<void>> remove(NodeId, std::vector<shard::ShardRemoval>, Instant) override {
    ++calls;
    co_return Result<void>{};
  }
};

class OwnShards final : public shard::LocalShards {
 public:
  Task<Result<std::vector<shard::Segment>>> fetch(shard::PooledKey, WriteId, SegmentIndex,
                                                  std::uint16_t, Instant) override {
    co_return std::vector<shard::Segment>(3);
  }
  Task<Result<std::unique_ptr<shard::ShardWriter>>> begin(shard::PooledKey, shard::ShardStamp,
                                                          RoleSet, Instant) override {
    return refuse<std::unique_ptr<shard::ShardWriter>>();
  }
  Task<Result<Records>> fetch_records(shard::PooledKey, WriteId, SegmentIndex, std::uint16_t,
                                      Instant) override {
    return refuse<Records>();
  }
  Task<Result<shard::ShardInfo>> stat(shard::PooledKey, Instant) override {
    return refuse<shard::ShardInfo>();
  }
  Task<Result<void>> remove(std::vector<shard::ShardRemoval>, Instant) override {
    return refuse<void>();
  }
  Task<Result<std::vector<shard::ShardInfo>>> inventory(std::optional<ShardKey>,
                                                        std::size_t) override {
    return refuse<std::vector<shard::ShardInfo>>();
  }

 private:
  template <class T>
  static Task<Result<T>> refuse() {
    co_return make_error(ErrorCode::Unsupported);
  }
};

// Counts what this loop asks of other nodes itself.
class OwnTransport final : public net::Transport {
 public:
  explicit OwnTransport(int& calls) : calls_(calls) {}
  void set_address(NodeId, std::string) override {}
  Task<Result<std::unique_ptr<net::Stream>>> open(NodeId, net::Lane, Instant) override {
    ++calls_;
    co_return make_error(ErrorCode::Unavailable);
  }
  Task<Result<std::unique_ptr<net::Stream>>> accept() override {
    co_return make_error(ErrorCode::Cancelled);
  }
  Task<void> stop() override { co_return; }

 private:
  int& calls_;
};

TEST(LoopShards, other_nodes_are_called_directly_only_when_that_is_allowed) {
  ProductionHost host{1};
  HomeShards home;
  int direct = 0;
  bool is_open = false;
  const Environment env = host.environment();
  OwnShards own;
  LoopShards shards{env,
                    {kSelf, env.executor, home, own, [&] { return is_open; }},
                    std::make_unique<OwnTransport>(direct)};
  const auto ask = [&](NodeId node) {
    (void)run_until_done(host.loop, shards.stat(node, ShardKey{}, kNever));
    return std::pair{home.calls, direct};
  };
  EXPECT_EQ(ask(kOther), std::pair(1, 0));  // its address is not known
  shards.set_address(kOther, "127.0.0.1:7700");
  shards.set_address(kSelf, "127.0.0.1:7701");
  EXPECT_EQ(ask(kOther), std::pair(2, 0));  // direct calls are disabled
  is_open = true;
  EXPECT_EQ(ask(kSelf), std::pair(3, 0));   // the drives of this node are the home loop's
  EXPECT_EQ(ask(kOther), std::pair(4, 1));  // it does not get through, and the home loop may
  EXPECT_EQ(ask(kOther), std::pair(5, 1));  // nor does it try each time
  is_open = false;
  EXPECT_EQ(ask(kOther), std::pair(6, 1));
  run_until_done(host.loop, shards.stop());
}

Task<void> respond_empty(rpc::Call call) {
  BufferChain empty;
  co_await call.answer(std::move(empty));
}

TEST(LoopShards, requests_use_the_home_loop_until_a_probe_succeeds) {
  fakes::TestWorld world;
  fakes::TestDisk disk;
  fakes::TestFiles files{disk};
  const Environment env = world.env(files);
  net::MemoryNetwork network{env};
  const auto peer_end = network.endpoint(kOther);
  rpc::Server peer{env, *peer_end};
  peer.handle(rpc::MessageType::ping, respond_empty);
  HomeShards home;
  OwnShards own;
  chunk::PoolHealth health{env.clock, 1s, 1s};
  LoopShards::Way way{kSelf, env.executor, home, own, [] { return true; }};
  way.health = &health;
  LoopShards shards{env, way, network.endpoint(kSelf)};
  shards.set_address(kOther, "other:7700");
  const auto uses_home = [&] {
    const int before = home.calls;
    const Instant start = world.clock.now();
    (void)world.run(shards.create(kOther, ShardKey{}, {}, RoleSet{}, start + 3s));
    EXPECT_EQ(world.clock.now(), start) << "a request waited for the probe";
    return home.calls > before;
  };
  EXPECT_TRUE(uses_home());  // the peer is silent, as behind a firewall
  world.run_for(5s);
  EXPECT_TRUE(uses_home());

  TaskGroup tasks{env.executor, env.clock};
  tasks.spawn(peer.run());
  world.clock.advance(1min);
  EXPECT_TRUE(uses_home());
  world.settle();
  EXPECT_FALSE(uses_home());
  health.of(Pool{}).failed(kOther, chunk::NodeUse::write);
  EXPECT_TRUE(uses_home());
  health.of(Pool{}).succeeded(kOther, chunk::NodeUse::write);
  EXPECT_FALSE(uses_home());
  network.down(kOther);
  EXPECT_TRUE(uses_home());

  tasks.spawn(shards.stop());
  tasks.spawn(peer_end->stop());
  EXPECT_TRUE(world.run(tasks.join()));
}

TEST(LoopShards, shards_of_this_node_bypass_the_shard_service_of_the_home_loop) {
  ProductionHost host{1};
  HomeShards home;
  OwnShards own;
  const Environment env = host.environment();
  LoopShards shards{env, {kSelf, env.executor, home, own, [] { return true; }}, nullptr};
  const auto fetched = run_until_done(
      host.loop, shards.fetch(kSelf, ShardKey{}, WriteId{}, SegmentIndex{0}, 3, kNever));
  EXPECT_TRUE(fetched && fetched->size() == 3);
  EXPECT_EQ(home.calls, 0);
}

}  // namespace
}  // namespace predastore::node
