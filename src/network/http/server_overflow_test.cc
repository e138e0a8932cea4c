// Probes on a port whose connections are all in use.
#include "http/testing/test_support.h"

namespace predastore::http::testing {
namespace {

class ServerOverflowTest : public ServerTest {
 protected:
  static constexpr const char* kProbe = "GET /probe HTTP/1.1\r\nHost: x\r\n\r\n";
  static constexpr const char* kOther = "GET /other HTTP/1.1\r\nHost: x\r\n\r\n";

  static ServerOptions with_overflow(std::size_t connections_max) {
    ServerOptions options;
    options.connections_max = connections_max;
    options.overflow_connections_max = 2;
    options.is_probe = [](const RequestHead& head) { return head.path() == "/probe"; };
    return options;
  }
  RawPeer& connect() {
    return *peers_.emplace_back(std::make_unique<RawPeer>(host, server->port()));
  }
  RawPeer& start_upload() {
    RawPeer& peer = connect();
    run(peer.send(
        "POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nExpect: 100-continue\r\n\r\n"));
    run(peer.read_until("\r\n\r\n"));
    return peer;
  }

 private:
  std::vector<std::unique_ptr<RawPeer>> peers_;
};

TEST_F(ServerOverflowTest, a_saturated_port_serves_probes_and_nothing_else) {
  start(with_overflow(1));
  RawPeer& busy = start_upload();
  EXPECT_FALSE(server->stats().is_saturated);
  for (int i = 0; i < 5; ++i) {
    EXPECT_TRUE(run(exchange_with(connect(), kOther)).starts_with("HTTP/1.1 503 "));
    EXPECT_TRUE(exchange_raw(std::string{kProbe} + kOther).ends_with("GET /probe"));
  }
  const ServerStats stats = server->stats();
  EXPECT_TRUE(stats.is_saturated);
  EXPECT_EQ(stats.connections, 1U);
  EXPECT_EQ(stats.refused, 5U);
  EXPECT_EQ(stats.bad_requests, 0U);
  run(busy.send("hello"));
  EXPECT_TRUE(run(busy.read_until("hello")).starts_with("HTTP/1.1 200 "));
}

TEST_F(ServerOverflowTest, silent_clients_cannot_occupy_the_overflow_connections) {
  start(with_overflow(1));
  start_upload();
  RawPeer& oldest = connect();
  connect();
  EXPECT_TRUE(exchange_raw(kProbe).ends_with("GET /probe"));
  EXPECT_EQ(server->stats().refused, 1U);
  EXPECT_EQ(run(oldest.read_to_end()), "");
}

TEST_F(ServerOverflowTest, a_probe_survives_the_loss_of_its_slot) {
  start(with_overflow(1));
  const Instant begun = host.loop.clock().now();
  RawPeer& probe = connect();
  while (server->stats().accepted == 0) run(sleep_for(host.loop.clock(), 1ms));
  run(sleep_for(host.loop.clock(), 1ms));  // runs the queued start of the connection
  start_upload();
  const bool has_stalled = host.loop.clock().now() - begun >= 1s;  // the probe counts as silent
  EXPECT_TRUE(run(exchange_with(probe, kProbe)).ends_with("GET /probe") || has_stalled);
}

TEST_F(ServerOverflowTest, a_client_at_its_own_limit_can_still_probe) {
  ServerOptions options = with_overflow(100);
  options.client_limits.emplace();
  start(std::move(options));
  start_upload();
  EXPECT_TRUE(exchange_raw(kOther).starts_with("HTTP/1.1 503 "));
  EXPECT_TRUE(exchange_raw(kProbe).ends_with("GET /probe"));
  EXPECT_FALSE(server->stats().is_saturated);
}

}  // namespace
}  // namespace predastore::http::testing
