#include "rpc/rpc.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "base/overload.h"
#include "env/testing/fakes.h"
#include "net/memory_transport.h"

namespace predastore::rpc {
namespace {

constexpr NodeId kServerNode{1};
constexpr std::size_t kSlots = 4;

// Responds when the client has finished its stream.
Task<void> respond_at_end(Call call) {
  (void)co_await call.stream().read(1, kNever);
  BufferChain empty;
  co_await call.answer(std::move(empty));
}

class RpcSlots : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const MessageType type :
         {MessageType::store_shard, MessageType::fetch_shard, MessageType::propose,
          MessageType::ping, MessageType::read_index})
      server_.handle(type, respond_at_end);
    tasks_.spawn(server_.run());
  }
  void TearDown() override {
    held_.clear();
    tasks_.spawn(server_end_->stop());
    EXPECT_TRUE(world_.run(tasks_.join()));
  }
  void saturate(MessageType type) {
    for (std::size_t i = 0; i < 3 * kSlots; ++i)
      held_.push_back(world_.run(client_.begin(kServerNode, type, {}, kNever)).value());
    world_.settle();
  }
  Result<Buffer> call(Client& client, MessageType type) {
    return world_.run(client.call(kServerNode, type, {}, world_.clock.now() + 1min));
  }

  fakes::TestWorld world_;
  fakes::TestDisk disk_;
  fakes::TestFiles files_{disk_};
  Environment env_ = world_.env(files_);
  net::MemoryNetwork network_{env_};
  std::unique_ptr<net::Transport> server_end_ = network_.endpoint(kServerNode);
  std::unique_ptr<net::Transport> client_end_ = network_.endpoint(NodeId{2});
  Server server_{env_, *server_end_, kSlots};
  Client client_{env_, *client_end_};
  TaskGroup tasks_{env_.executor, env_.clock};
  std::vector<std::unique_ptr<net::Stream>> held_;
};

TEST_F(RpcSlots, a_saturated_traffic_class_delays_no_other_class) {
  const Instant start = world_.clock.now();
  saturate(MessageType::store_shard);
  EXPECT_TRUE(call(client_, MessageType::fetch_shard));
  saturate(MessageType::fetch_shard);
  EXPECT_TRUE(call(client_, MessageType::propose));
  saturate(MessageType::propose);
  EXPECT_TRUE(call(client_, MessageType::ping));
  EXPECT_TRUE(call(client_, MessageType::read_index));
  EXPECT_EQ(world_.clock.now(), start);
}

TEST_F(RpcSlots, excess_writes_are_rejected_only_for_the_peer_that_sends_them) {
  saturate(MessageType::store_shard);
  EXPECT_TRUE(is_overload(call(client_, MessageType::store_shard).error()));
  const auto other_end = network_.endpoint(NodeId{3});
  Client other{env_, *other_end};
  EXPECT_TRUE(call(other, MessageType::store_shard));
  held_.clear();
  EXPECT_TRUE(call(client_, MessageType::store_shard));
}

TEST_F(RpcSlots, a_second_handler_of_a_type_must_replace_the_first_explicitly) {
  EXPECT_DEATH(server_.handle(MessageType::ping, respond_at_end), "handlers_");
  server_.replace_handler(MessageType::ping, [](Call request) -> Task<void> {
    co_await request.answer(make_error(ErrorCode::Unsupported, "replaced"));
  });
  EXPECT_EQ(call(client_, MessageType::ping).error().code, ErrorCode::Unsupported);
}

// A second server of the same node, as on another event loop.
class RpcLoops : public RpcSlots {
 protected:
  static constexpr NodeId kLoopAddress{9};

  void SetUp() override {
    RpcSlots::SetUp();
    loop_.handle(MessageType::fetch_shard, respond_at_end);
    loop_.handle(MessageType::store_shard, respond_at_end);
    tasks_.spawn(loop_.run());
  }
  void TearDown() override {
    tasks_.spawn(loop_end_->stop());
    RpcSlots::TearDown();
  }
  Result<Buffer> call_loop(MessageType type = MessageType::fetch_shard) {
    return world_.run(client_.call(kLoopAddress, type, {}, world_.clock.now() + 1min));
  }

  bool is_stable_ = true;
  std::unique_ptr<net::Transport> loop_end_ = network_.endpoint(kLoopAddress);
  Server loop_{env_, *loop_end_, server_, [this] { return is_stable_; }};
};

TEST_F(RpcLoops, all_loops_share_the_slots) {
  for (const MessageType type : {MessageType::fetch_shard, MessageType::store_shard}) {
    EXPECT_TRUE(call_loop(type));
    saturate(type);
    EXPECT_TRUE(is_overload(call_loop(type).error()));
  }
}

TEST_F(RpcLoops, the_home_loop_admits_the_requests_of_all_loops) {
  Result<void> verdict;
  server_.admit_by([&verdict](NodeId, MessageType) { return verdict; });
  server_.serve_only(MessageType::ping);
  EXPECT_EQ(call_loop().error().code, ErrorCode::Unavailable);
  server_.serve_all();
  EXPECT_TRUE(call_loop());

  verdict = make_error(ErrorCode::Conflict, "rejected");
  EXPECT_TRUE(call_loop());
  world_.clock.advance(100ms);
  EXPECT_EQ(call_loop().error().code, ErrorCode::Conflict);

  verdict = {};
  EXPECT_TRUE(call_loop());
  verdict = make_error(ErrorCode::Conflict, "rejected");
  is_stable_ = false;
  EXPECT_EQ(call_loop().error().code, ErrorCode::Conflict);
}

}  // namespace
}  // namespace predastore::rpc
