#include <map>
#include <mutex>
#include <thread>

#include "env/call_on.h"
#include "env/loop_threads.h"
#include "http/testing/test_support.h"

namespace predastore::http::testing {
namespace {

// One server with a port and some behind it, each on a loop of its own.
class ServerLoopsTest : public ServerTest {
 protected:
  struct Seen {
    std::mutex mutex;
    std::map<std::thread::id, int> requests;
  };

  void start_all(std::size_t others, ServerOptions options, bool takes_some,
                 std::size_t large_transfers_max = 0) {
    loops_ = std::make_unique<LoopThreads>(others);
    start_idle(options);
    std::vector<Server*> behind;
    for (std::size_t i = 0; i < others; ++i) {
      behind_.push_back(run(make_behind(i, options)));
      behind.push_back(behind_.back().get());
    }
    if (large_transfers_max == 0) {
      server->share(std::move(behind), takes_some);
    } else {
      server->share_large_transfers(*behind.front(), large_transfers_max);
    }
    group.spawn(server->run());
  }

  void TearDown() override {
    ServerTest::TearDown();
    for (std::size_t i = 0; i < behind_.size(); ++i) run(end(i));
  }

  Handler handler() {
    return [this](Exchange& exchange) { return answer(&seen_, &exchange); };
  }

  static Task<void> answer(Seen* seen, Exchange* exchange) {
    {
      const std::lock_guard lock(seen->mutex);
      ++seen->requests[std::this_thread::get_id()];
    }
    (void)co_await exchange->send_continue();
    (void)co_await exchange->body().read(1);
    ResponseHead head;
    Buffer body = Buffer::copy_of(exchange->request().target);
    if (body.text() == "/large") body = Buffer::take(std::string(600'000, '.') + "/large");
    (void)co_await exchange->respond(std::move(head), std::move(body));
  }

  std::size_t loops_used() {
    const std::lock_guard lock(seen_.mutex);
    return seen_.requests.size();
  }

  Environment env_of(std::size_t i) {
    Loop& loop = loops_->loop(i);
    return {loop.executor(), loop.clock(), host.random, host.files, host.blocking};
  }

 private:
  void start_idle(ServerOptions options) {
    auto started = Server::listen(host.environment(), std::move(options), handler());
    ASSERT_TRUE(started) << started.error().to_string();
    server = *std::move(started);
  }
  Task<std::unique_ptr<Server>> make_behind(std::size_t i, ServerOptions options) {
    const auto make = [](Environment env, ServerOptions own,
                         Handler answers) -> Task<std::unique_ptr<Server>> {
      co_return Server::behind(env, std::move(own), std::move(answers));
    };
    auto call = [this, i, &make, &options] { return make(env_of(i), options, handler()); };
    co_return co_await call_on(loops_->loop(i).executor(), std::move(call));
  }
  Task<void> end(std::size_t i) {
    const auto stop = [](std::unique_ptr<Server>* one, Instant deadline) -> Task<void> {
      co_await (*one)->stop(deadline);
      one->reset();
    };
    const Instant now = host.loop.clock().now();
    auto call = [this, i, now, &stop] { return stop(&behind_[i], now); };
    co_await call_on(loops_->loop(i).executor(), std::move(call));
  }

  std::unique_ptr<LoopThreads> loops_;
  std::vector<std::unique_ptr<Server>> behind_;

 protected:
  Seen seen_;
};

const std::string kGet = "GET /x HTTP/1.1\r\nHost: x\r\n\r\n";

TEST_F(ServerLoopsTest, the_other_loops_get_as_many_connections_each_and_the_first_one_half) {
  start_all(2, {}, true);
  // All connect first: a request counts as load until shortly after its response has been read.
  std::vector<std::unique_ptr<RawPeer>> peers(10);
  for (auto& peer : peers) peer = std::make_unique<RawPeer>(host, server->port());
  while (server->stats().accepted < peers.size()) run(sleep_for(host.loop.clock(), 1ms));
  for (const auto& peer : peers) {
    run(peer->send(kGet));
    EXPECT_TRUE(run(peer->read_until("/x")).starts_with("HTTP/1.1 200"));
  }
  EXPECT_EQ(loops_used(), 3U);
  EXPECT_EQ(server->stats().connections, 10U);
  EXPECT_EQ(server->stats().requests, 10U);
  const std::lock_guard lock(seen_.mutex);
  for (const auto& [thread, requests] : seen_.requests)
    EXPECT_EQ(requests, thread == std::this_thread::get_id() ? 2 : 4);
}

TEST_F(ServerLoopsTest, a_connection_pool_is_spread_although_only_one_loop_is_idle) {
  start_all(2, {}, false);
  RawPeer busy(host, server->port());
  run(busy.send("PUT /x HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\n"));
  run(busy.read_until("100 Continue"));
  std::vector<std::unique_ptr<RawPeer>> pool(30);
  for (auto& peer : pool) peer = std::make_unique<RawPeer>(host, server->port());
  while (server->stats().accepted <= pool.size()) run(sleep_for(host.loop.clock(), 1ms));
  for (const auto& peer : pool) {
    run(peer->send(kGet));
    run(peer->read_until("/x"));
  }
  const std::lock_guard lock(seen_.mutex);
  for (const auto& [thread, requests] : seen_.requests) EXPECT_LE(requests, 18);
}

TEST_F(ServerLoopsTest, the_first_loop_may_be_spared) {
  start_all(2, {}, false);
  for (int i = 0; i < 4; ++i) {
    RawPeer peer(host, server->port());
    run(peer.send(kGet));
    EXPECT_TRUE(run(peer.read_until("/x")).starts_with("HTTP/1.1 200"));
  }
  const std::lock_guard lock(seen_.mutex);
  EXPECT_FALSE(seen_.requests.contains(std::this_thread::get_id()));
}

TEST_F(ServerLoopsTest, only_concurrent_large_transfers_move_to_the_transfer_loop) {
  start_all(1, {}, true, 3);
  std::vector<std::unique_ptr<RawPeer>> pool(10);
  const auto count_reconnects = [&](const std::string& target) {
    int count = 0;
    for (auto& peer : pool) {
      if (!peer) peer = std::make_unique<RawPeer>(host, server->port());
      run(peer->send("GET " + target + " HTTP/1.1\r\nHost: x\r\n\r\n"));
      if (run(peer->read_until(target)).find("Connection: close") == std::string::npos) continue;
      peer.reset();
      ++count;
    }
    return count;
  };
  EXPECT_EQ(count_reconnects("/large"), 0);  // one request at a time
  RawPeer busy(host, server->port());
  run(busy.send("PUT /x HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\n"));
  run(busy.read_until("100 Continue"));
  EXPECT_EQ(count_reconnects("/small"), 0);
  EXPECT_EQ(loops_used(), 1U);
  EXPECT_EQ(count_reconnects("/large"), 3);
  EXPECT_EQ(count_reconnects("/large"), 0);
  EXPECT_EQ(loops_used(), 2U);
}

// As with one loop: an idle connection gives way, whichever loop has it.
TEST_F(ServerLoopsTest, the_limit_of_connections_is_that_of_all_loops_together) {
  ServerOptions options;
  options.connections_max = 4;
  start_all(2, options, true);
  std::vector<std::unique_ptr<RawPeer>> peers;
  for (int i = 0; i < 12; ++i) {
    peers.push_back(std::make_unique<RawPeer>(host, server->port()));
    run(peers.back()->send(kGet));
    EXPECT_TRUE(run(peers.back()->read_until("/x")).starts_with("HTTP/1.1 200")) << i;
  }
  const Instant deadline = host.loop.clock().now() + 60s;
  while (server->stats().connections > 4 && host.loop.clock().now() < deadline)
    run(sleep_for(host.loop.clock(), 1ms));
  EXPECT_EQ(server->stats().connections, 4U);
  EXPECT_EQ(server->stats().refused, 0U);
}

}  // namespace
}  // namespace predastore::http::testing
