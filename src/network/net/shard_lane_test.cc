// Shard connections between nodes whose event loops run on separate threads.
#include <gtest/gtest.h>

#include <atomic>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <deque>
#include <set>

#include "env/call_on.h"
#include "env/loop_threads.h"
#include "net/testing/tcp_cluster.h"

namespace predastore::net::testing {
namespace {

constexpr std::size_t kOtherLoops = 3;

// A transport on one loop. It appends the loop's number to each request, and sends that back.
class NumberedLoop {
 public:
  NumberedLoop(Environment env, Loop& loop, std::size_t number)
      : env_{loop.executor(), loop.clock(), env.random, env.files, env.blocking},
        io_(loop.io()),
        number_(std::to_string(number)) {}

  Executor executor() const { return env_.executor; }
  DualTransport* transport() { return transport_.get(); }

  Task<void> start(QuicOptions options, TcpOptions tcp, LaneSettings settings) {
    auto created = co_await DualTransport::create(env_, io_, options, tcp);
    transport_ = std::move(created).value();
    transport_->configure(settings);
    tasks_.emplace(env_.executor, env_.clock);
    tasks_->spawn(accept_all());
  }
  Task<void> stop() {
    co_await transport_->stop();
    (void)co_await tasks_->join();
    tasks_.reset();
    transport_.reset();
  }
  Task<std::size_t> accepted_count() { co_return transport_->tcp_status().accepted_count; }
  // The number of Bert's loop that responded, or -1.
  Task<int> ask_bert(std::uint16_t port, Lane lane) {
    transport_->set_address(kBert, "127.0.0.1:" + std::to_string(port));
    const Buffer bytes = pattern(100'000, 3);
    const auto response = co_await ContractCase::ask(*transport_, kBert, bytes, lane, soon());
    if (!response) co_return -1;
    const Buffer flat = response->flatten();
    EXPECT_TRUE(flat.text().starts_with(bytes.text()));
    co_return flat.text().back() - '0';
  }

 private:
  Instant soon() const { return env_.clock.now() + 60s; }
  Task<void> accept_all() {
    for (;;) {
      auto stream = co_await transport_->accept();
      if (!stream) co_return;
      tasks_->spawn(respond(*std::move(stream)));
    }
  }
  Task<Result<void>> respond(std::unique_ptr<Stream> stream) {
    EXPECT_EQ(stream->lane() == Lane::shard, number_ != "0");
    PREDA_CO_TRY(BufferChain all, co_await ContractCase::read_all(*stream, soon()));
    all.append(Buffer::copy_of(number_));
    PREDA_CO_CHECK(co_await stream->write(std::move(all), soon()));
    co_return co_await stream->finish();
  }

  Environment env_;
  boost::asio::io_context& io_;
  std::string number_;
  std::unique_ptr<DualTransport> transport_;
  std::optional<TaskGroup> tasks_;
};

class ShardLaneTest : public ::testing::TestWithParam<LaneSettings> {
 protected:
  void SetUp() override {
    for (const NodeId node : {kAnna, kBert}) {
      cluster_.gone(node);  // only its port and its certificate are needed
      start(node, GetParam());
    }
  }
  void TearDown() override {
    for (const NodeId node : {kAnna, kBert}) stop(node);
    Clock& clock = cluster_.env().clock;
    const Instant deadline = clock.now() + 60s;
    while (is_anna_revoked_.use_count() > 1 && clock.now() < deadline) run(sleep_for(clock, 1ms));
    EXPECT_EQ(is_anna_revoked_.use_count(), 1) << "a task outlived its transport";
  }
  template <class T>
  T run(Task<T> task) {
    return run_until_done(cluster_.loop(), std::move(task));
  }

  void start(NodeId node, const LaneSettings& settings, std::size_t other_count = kOtherLoops) {
    QuicOptions options = cluster_.options_of(node);
    options.admits = [is_revoked = is_anna_revoked_](const crypto::Holder& peer) {
      return peer.node != kAnna || !*is_revoked;
    };
    TcpOptions tcp = TcpCluster::tcp_options();
    tcp.keeps_shard_connections = false;
    auto& loops = nodes_[node];
    for (std::size_t i = 0; i <= other_count; ++i) {
      NumberedLoop& loop =
          loops.emplace_back(cluster_.env(), i == 0 ? cluster_.loop() : threads_.loop(i - 1), i);
      auto open = [&] { return loop.start(options, tcp, i == 0 ? LaneSettings{} : settings); };
      run(call_on(loop.executor(), open));
      options.listen_port = 0;
      tcp.is_listening = false;
      if (i == 0) continue;
      ASSERT_TRUE(run(loops.front().transport()->share_with(loop.transport())));
    }
    loops.front().transport()->configure(settings);
  }
  void stop(NodeId node) {
    for (auto& loops = nodes_[node]; !loops.empty(); loops.pop_back()) {
      auto close = [&loops] { return loops.back().stop(); };
      run(call_on(loops.back().executor(), close));
    }
  }

  int ask(std::size_t from, Lane lane = Lane::shard) {
    NumberedLoop& loop = nodes_[kAnna][from];
    auto call = [&loop, port = cluster_.port_of(kBert), lane] { return loop.ask_bert(port, lane); };
    return run(call_on(loop.executor(), call));
  }
  // Requests reach the home loop until a shard connection is established.
  int ask_until_at_least(int number, std::size_t from) {
    Clock& clock = cluster_.env().clock;
    for (const Instant deadline = clock.now() + 60s;; run(sleep_for(clock, 2ms))) {
      const int responder = ask(from);
      if (responder >= number || clock.now() >= deadline) return responder;
    }
  }

  TcpCluster cluster_;
  std::shared_ptr<std::atomic<bool>> is_anna_revoked_ = std::make_shared<std::atomic<bool>>(false);
  LoopThreads threads_{kOtherLoops};
  std::map<NodeId, std::deque<NumberedLoop>> nodes_;  // the home loop is first
};

TEST_P(ShardLaneTest, other_loops_serve_shards_and_the_home_loop_everything_else) {
  std::set<int> responders;
  for (std::size_t from = 1; from <= kOtherLoops; ++from) {
    responders.insert(ask_until_at_least(1, from));
    for (const Lane lane : {Lane::data, Lane::bulk, Lane::raft}) EXPECT_EQ(ask(from, lane), 0);
  }
  EXPECT_GE(*responders.begin(), 1);
  // TCP balances connections, and a loop may have dialled several.
  if (!GetParam().is_tcp_enabled) {
    EXPECT_EQ(responders.size(), kOtherLoops);
    return;
  }
  for (int i = 0; i < 3; ++i) EXPECT_EQ(ask(0, Lane::bulk), 0);
  for (NumberedLoop& loop : nodes_[kBert]) {
    auto count = [&loop] { return loop.accepted_count(); };
    EXPECT_GE(run(call_on(loop.executor(), count)), 1U);
  }
}

TEST_P(ShardLaneTest, shards_flow_while_the_home_loops_are_blocked) {
  for (std::size_t from = 1; from <= kOtherLoops; ++from) {
    ASSERT_GE(ask_until_at_least(1, from), 1);
    NumberedLoop& loop = nodes_[kAnna][from];
    auto call = [&loop, port = cluster_.port_of(kBert)] {
      return loop.ask_bert(port, Lane::shard);
    };
    // This thread runs the home loops.
    EXPECT_GE(boost::asio::co_spawn(loop.executor(), call, boost::asio::use_future).get(), 1);
  }
}

TEST_P(ShardLaneTest, a_peer_can_restart_with_another_number_of_loops) {
  ASSERT_GE(ask_until_at_least(1, 2), 1);
  stop(kBert);
  EXPECT_EQ(ask(2), -1);
  start(kBert, {}, 0);
  EXPECT_EQ(ask_until_at_least(0, 2), 0);
  stop(kBert);
  start(kBert, GetParam(), 1);
  EXPECT_EQ(ask_until_at_least(1, 2), 1);
}

TEST_P(ShardLaneTest, revocation_applies_to_open_connections_of_other_loops) {
  ASSERT_GE(ask_until_at_least(1, 1), 1);
  *is_anna_revoked_ = true;
  for (int i = 0; i < 3; ++i) EXPECT_EQ(ask(1), -1);
}

TEST_P(ShardLaneTest, a_second_server_cannot_bind_the_shared_port) {
  EXPECT_FALSE(
      run(open_quic_transport(cluster_.env(), cluster_.loop().io(), cluster_.options_of(kBert))));
}

// The kernel selects the socket for an ICMP error by a hash of the addresses.
TEST_P(ShardLaneTest, the_home_loop_notices_closed_ports_without_a_timeout) {
  DualTransport& home = *nodes_[kAnna].front().transport();
  for (std::uint64_t host = 10; host < 18; ++host) {
    home.set_address(NodeId{host}, "127.0.0." + std::to_string(host) + ":" +
                                       std::to_string(cluster_.port_of(kBert)));
    const auto stream = run(home.open(NodeId{host}, Lane::data, cluster_.env().clock.now() + 20s));
    ASSERT_FALSE(stream);
    ASSERT_EQ(stream.error().detail, "connection refused at the peer's address");
  }
}

INSTANTIATE_TEST_SUITE_P(quic, ShardLaneTest, ::testing::Values(LaneSettings{}));
INSTANTIATE_TEST_SUITE_P(tcp, ShardLaneTest, ::testing::Values(kTlsShards));
INSTANTIATE_TEST_SUITE_P(unencrypted, ShardLaneTest, ::testing::Values(kUnencryptedShards));

}  // namespace
}  // namespace predastore::net::testing
