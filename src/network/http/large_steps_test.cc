#include <netinet/tcp.h>
#include <sys/socket.h>

#include "http/body_reader.h"
#include "http/testing/test_support.h"

namespace predastore::http::testing {
namespace {

constexpr std::size_t kStepKibi = 1024;

// Both ends of a connection.
class LargeStepsTest : public ServerTest {
 protected:
  void SetUp() override {
    const auto loopback = boost::asio::ip::address_v4::loopback();
    boost::asio::ip::tcp::acceptor acceptor{host.loop.executor(), {loopback, 0}};
    TcpSocket socket{host.loop.executor()};
    socket.connect(acceptor.local_endpoint());
    descriptor_ = socket.native_handle();
    sender_ = make_plain_stream(host.loop.clock(), std::move(socket));
    receiver_ = make_plain_stream(host.loop.clock(), acceptor.accept());
  }

  // Sends `sent_kib` after `delay`, and returns the KiB that one read of `wanted_kib` gets.
  std::size_t transfer(std::size_t sent_kib, Duration delay, std::size_t wanted_kib) {
    InputBuffer input{*receiver_};
    WireBodyReader body{host.loop.clock(), input, {Framing::content_length, 1U << 30}, {}};
    return run(send_and_read(&body, sent_kib, delay, wanted_kib)).value().size() / kStepKibi;
  }
  // The kernel's limit in KiB after a write of this size.
  int unsent_limit_after(std::size_t size_kib) {
    InputBuffer input{*receiver_};
    const BodyFraming framing{Framing::content_length, size_kib * kStepKibi};
    WireBodyReader body{host.loop.clock(), input, framing, {}};
    group.spawn(send(size_kib, 0ms));
    while (!body.is_at_end() && run(body.read(size_kib * kStepKibi))) continue;
    EXPECT_TRUE(run(group.join()));
    int limit = 0;
    socklen_t size = sizeof limit;
    EXPECT_EQ(::getsockopt(descriptor_, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &limit, &size), 0);
    return limit / 1024;
  }

 private:
  Task<Result<void>> send(std::size_t size_kib, Duration delay) {
    co_await sleep_until(host.loop.clock(), Instant{});  // the delay starts after the read
    co_await sleep_for(host.loop.clock(), delay);
    BufferChain chain{Buffer::take(std::string(size_kib * kStepKibi, 'x'))};
    co_return co_await sender_->write(std::move(chain), 60s);
  }
  Task<Result<Buffer>> send_and_read(BodyReader* body, std::size_t sent_kib, Duration delay,
                                     std::size_t wanted_kib) {
    group.spawn(send(sent_kib, delay));
    Result<Buffer> piece = co_await body->read(wanted_kib * kStepKibi);
    PREDA_CO_CHECK(co_await group.join());
    co_return piece;
  }

  int descriptor_ = -1;
  std::unique_ptr<ByteStream> sender_;
  std::unique_ptr<ByteStream> receiver_;
};

TEST_F(LargeStepsTest, the_kernel_buffers_more_only_for_large_writes_to_a_peer_that_reads) {
  EXPECT_EQ(unsent_limit_after(1024), 512);
  EXPECT_EQ(unsent_limit_after(1024), 512);
  EXPECT_EQ(unsent_limit_after(1024), 2048);
  EXPECT_EQ(unsent_limit_after(256), 512);
}

TEST_F(LargeStepsTest, a_large_read_from_a_slow_sender_returns_early) {
  EXPECT_EQ(transfer(128, 110ms, 512), 128U);
}

}  // namespace
}  // namespace predastore::http::testing
