// What networks do to QUIC that loopback never does: narrow paths, hosts with several addresses,
// peers that come back.
#include <gtest/gtest.h>
#include <time.h>

#include "net/quic_transport.h"
#include "net/testing/ethernet.h"
#include "net/testing/quic_cluster.h"
#include "net/testing/udp_relay.h"

namespace predastore::net::testing {
namespace {

class QuicNetworkTest : public ::testing::Test {
 protected:
  QuicNetworkTest() : case_(std::make_unique<QuicCluster>()) {}
  void TearDown() override { cluster().run(ContractCase::stop_all(case_)); }
  QuicCluster& cluster() { return static_cast<QuicCluster&>(*case_.world); }
  void wait(Duration duration) { cluster().run(sleep_for(case_.clock(), duration)); }

  Result<BufferChain> ask(NodeId from, NodeId to, std::size_t size_bytes) {
    return run_until_done(cluster().loop(),
                          ContractCase::ask(cluster().at(from), to, pattern(size_bytes, 5),
                                            Lane::data, case_.soon()));
  }
  void expect_echo(NodeId from, NodeId to, std::size_t size_bytes) {
    auto answer = run_until_done(
        cluster().loop(),
        ContractCase::ask_patiently(case_, cluster().at(from), to, pattern(size_bytes, 5)));
    ASSERT_TRUE(answer) << answer.error().to_string();
    EXPECT_TRUE(is_same(*answer, pattern(size_bytes, 5)));
  }

  ContractCase case_;
};

double thread_cpu_seconds() {
  timespec now{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) * 1e-9;
}

// The search for the largest packet leaves errors in the socket, which once woke the loop for ever.
TEST(QuicEthernetTest, idle_nodes_sleep) {
  const Ethernet ethernet;
  PREDA_NEEDS_ETHERNET(ethernet);
  ContractCase common{std::make_unique<QuicCluster>()};
  auto& cluster = static_cast<QuicCluster&>(*common.world);
  common.serve_echo(kBert);
  auto answer = run_until_done(
      cluster.loop(),
      ContractCase::ask_patiently(common, common.anna(), kBert, pattern(100'000, 1)));
  ASSERT_TRUE(answer) << answer.error().to_string();
  cluster.run(sleep_for(common.clock(), 300ms));  // the search ends
  const double before = thread_cpu_seconds();
  cluster.run(sleep_for(common.clock(), 500ms));
  EXPECT_LT(thread_cpu_seconds() - before, 0.05);
  cluster.run(ContractCase::stop_all(common));
}

TEST_F(QuicNetworkTest, a_path_that_takes_only_smaller_packets_than_before_is_noticed) {
  UdpRelay path{cluster().loop(), cluster().port_of(kBert)};
  std::size_t max_bytes = 8972;
  std::size_t largest = 0;
  path.set_fate([&](UdpRelay::Way, ByteSpan packet) {
    if (packet.size() > max_bytes) return 0;
    largest = std::max(largest, packet.size());
    return 1;
  });
  cluster().at(kAnna).set_address(kBert, path.address());
  case_.serve_echo(kBert);
  const Instant patience = case_.soon();
  while (largest < 8952 && case_.clock().now() < patience) expect_echo(kAnna, kBert, 100'000);
  max_bytes = 1472;
  // On the connection that there is, in both directions.
  const std::size_t connections = cluster().quic(kBert).counts().connections;
  auto answer = ask(kAnna, kBert, 100'000);
  ASSERT_TRUE(answer) << answer.error().to_string();
  EXPECT_TRUE(is_same(*answer, pattern(100'000, 5)));
  EXPECT_EQ(cluster().quic(kBert).counts().connections, connections);
}

Task<void> refuse(std::unique_ptr<Stream> stream, Instant deadline) {
  (void)co_await stream->read(1, deadline);
  BufferChain error{Buffer::copy_of("error")};
  (void)co_await stream->write(std::move(error), deadline);
  (void)co_await stream->finish();
}

Task<void> refuse_all(ContractCase& self, NodeId node) {
  for (;;) {
    auto stream = co_await self.world->at(node).accept();
    if (!stream) co_return;
    self.tasks.spawn(refuse(std::move(*stream), self.soon()));
  }
}

// Bert answers early and reads no further, as with an error.
TEST_F(QuicNetworkTest, uploads_that_are_refused_while_packets_are_lost_use_up_no_streams) {
  QuicOptions options = cluster().options_of(kBert);
  options.streams_max = 4;
  options.silence_max = 300ms;
  cluster().place(kBert, options);
  UdpRelay path{cluster().loop(), cluster().port_of(kBert)};
  std::uint32_t random = 7;
  path.set_fate([&](UdpRelay::Way, ByteSpan packet) {
    random = random * 1664525U + 1013904223U;
    return packet.size() > 1472 || (random >> 16) % 10 == 0 ? 0 : 1;
  });
  cluster().at(kAnna).set_address(kBert, path.address());
  case_.tasks.spawn(refuse_all(case_, kBert));
  (void)run_until_done(cluster().loop(), ContractCase::ask_patiently(case_, cluster().at(kAnna),
                                                                     kBert, pattern(1000, 1)));
  for (int i = 0; i < 400; ++i) {
    auto answer = ask(kAnna, kBert, 30'000);
    ASSERT_TRUE(answer) << answer.error().to_string() << " after " << i;
  }
}

TEST_F(QuicNetworkTest, an_idle_node_is_told_that_its_peer_was_restarted) {
  UdpRelay path{cluster().loop(), cluster().port_of(kBert)};
  QuicOptions options = cluster().options_of(kAnna);
  options.keep_alive = 50ms;
  options.idle_timeout = 600s;
  options.silence_max = 600s;
  cluster().place(kAnna, options);
  options = cluster().options_of(kBert);
  options.idle_timeout = 600s;
  cluster().place(kBert, options);
  cluster().at(kAnna).set_address(kBert, path.address());
  case_.serve_echo(kBert);
  expect_echo(kAnna, kBert, 1000);
  path.clog();  // a kill says no goodbye
  cluster().gone(kBert);
  wait(20ms);
  cluster().back(kBert);
  cluster().at(kAnna).set_address(kBert, path.address());
  case_.serve_echo(kBert);
  path.unclog();
  const Instant patience = case_.in(30s);
  while (cluster().quic(kAnna).counts().connections > 0 && case_.clock().now() < patience)
    wait(10ms);
  EXPECT_EQ(cluster().quic(kAnna).counts().connections, 0U);
  auto answer = ask(kAnna, kBert, 1000);  // at once, not after a pause
  EXPECT_TRUE(answer) << answer.error().to_string();
}

TEST_F(QuicNetworkTest, a_node_that_listens_at_every_address_answers_at_each) {
  QuicOptions options = cluster().options_of(kBert);
  options.listen_host = "0.0.0.0";
  cluster().place(kBert, options);
  case_.serve_echo(kBert);
  expect_echo(kAnna, kBert, 1000);
  cluster().at(kCleo).set_address(kBert, "127.0.0.2:" + std::to_string(cluster().port_of(kBert)));
  expect_echo(kCleo, kBert, 1000);
}

TEST_F(QuicNetworkTest, a_node_at_every_address_of_ipv6_talks_to_peers_of_ipv4) {
  QuicOptions options = cluster().options_of(kAnna);
  options.listen_host = "::";
  cluster().place(kAnna, options);
  case_.serve_echo(kAnna);
  case_.serve_echo(kBert);
  expect_echo(kAnna, kBert, 100'000);
  expect_echo(kBert, kAnna, 100'000);
}

// "localhost" is ::1 as well on many machines, where Bert does not listen.
TEST_F(QuicNetworkTest, all_addresses_of_a_name_are_tried) {
  QuicOptions options = cluster().options_of(kAnna);
  options.listen_host = "::";
  cluster().place(kAnna, options);
  cluster().at(kAnna).set_address(kBert, "localhost:" + std::to_string(cluster().port_of(kBert)));
  case_.serve_echo(kBert);
  auto answer = ask(kAnna, kBert, 1000);
  EXPECT_TRUE(answer) << answer.error().to_string();
}

// A lost packet is sent again when its reader has noticed, not when a timer has run out.
TEST_F(QuicNetworkTest, lost_packets_are_repeated_at_once) {
  UdpRelay path{cluster().loop(), cluster().port_of(kBert)};
  int packet_number = 0;
  int lost_number = 0;
  path.set_fate([&](UdpRelay::Way way, ByteSpan packet) {
    if (packet.size() > 1472) return 0;
    const bool is_answer = way == UdpRelay::Way::to_client && packet.size() > 300;
    return is_answer && ++packet_number == lost_number ? 0 : 1;
  });
  cluster().at(kAnna).set_address(kBert, path.address());
  case_.serve_echo(kBert);
  for (int i = 0; i < 30; ++i) expect_echo(kAnna, kBert, 14'000);  // the search for sizes ends
  Duration quickest = 1h;
  for (int i = 0; i < 200; ++i) {
    packet_number = 0;
    lost_number = 1 + i % 6;  // never the last ones, whose loss only a timer shows
    const Instant begun = case_.clock().now();
    expect_echo(kAnna, kBert, 14'000);
    quickest = std::min(quickest, case_.clock().now() - begun);
  }
  EXPECT_LT(quickest, 4ms);  // what is held back waits for 5 ms; a busy machine is quick at times
}

}  // namespace
}  // namespace predastore::net::testing
