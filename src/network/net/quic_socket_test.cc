#include "net/quic_socket.h"

#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>

#include "net/testing/ethernet.h"

namespace predastore::net {
namespace {

TEST(QuicSocketTest, an_address_is_a_host_and_a_port) {
  auto plain = parse_host_port("store-1.example:7700");
  ASSERT_TRUE(plain);
  EXPECT_EQ(plain->host, "store-1.example");
  EXPECT_EQ(plain->port, 7700);
  auto v6 = parse_host_port("[::1]:65535");
  ASSERT_TRUE(v6);
  EXPECT_EQ(v6->host, "::1");
  EXPECT_EQ(v6->port, 65535);
  for (const char* wrong : {"", ":", "host", "host:", ":7700", "host:0", "host:65536", "host:77x",
                            "host:-1", "host: 77"}) {
    EXPECT_FALSE(parse_host_port(wrong)) << wrong;
  }
}

// A batch comes in as the datagrams it was made of, whatever the kernel did with it on the way.
TEST(QuicSocketTest, a_batch_arrives_as_its_datagrams) {
  boost::asio::io_context io;
  auto where = resolve(HostPort{"127.0.0.1", 0}, AF_INET, true);
  ASSERT_TRUE(where);
  auto sender = QuicSocket::open(io, *where, 1024 * 1024);
  auto receiver = QuicSocket::open(io, *where, 1024 * 1024);
  ASSERT_TRUE(sender);
  ASSERT_TRUE(receiver);
  std::vector<std::byte> bytes(5 * 1000 + 17);
  for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<std::byte>(i * 7 / 5);
  ASSERT_EQ((*sender)->send((*receiver)->local(), bytes, 1000), QuicSocket::Sent::done);
  std::vector<std::size_t> sizes;
  std::vector<std::byte> received;
  (*receiver)->receive([&](const SocketAddress& from, ByteSpan datagram) {
    EXPECT_TRUE(from.is_same((*sender)->local()));
    sizes.push_back(datagram.size());
    received.insert(received.end(), datagram.begin(), datagram.end());
  });
  EXPECT_EQ(sizes, (std::vector<std::size_t>{1000, 1000, 1000, 1000, 1000, 17}));
  EXPECT_EQ(received, bytes);
}

TEST(QuicSocketTest, it_is_told_that_nobody_listens) {
  boost::asio::io_context io;
  auto where = resolve(HostPort{"127.0.0.1", 0}, AF_INET, true);
  ASSERT_TRUE(where);
  auto sender = QuicSocket::open(io, *where, 1024 * 1024);
  auto receiver = QuicSocket::open(io, *where, 1024 * 1024);
  ASSERT_TRUE(sender);
  ASSERT_TRUE(receiver);
  const SocketAddress gone = (*receiver)->local();
  (*receiver)->close();
  const std::vector<std::byte> bytes(100);
  ASSERT_EQ((*sender)->send(gone, bytes, bytes.size()), QuicSocket::Sent::done);
  EXPECT_TRUE((*sender)->receive([](const SocketAddress&, ByteSpan) { FAIL(); }));
  int refusals = 0;
  (*sender)->take_refusals([&](const SocketAddress& to) {
    EXPECT_TRUE(to.is_same(gone));
    ++refusals;
  });
  EXPECT_EQ(refusals, 1);
  // The error is not held against the next datagram.
  EXPECT_EQ((*sender)->send((*sender)->local(), bytes, bytes.size()), QuicSocket::Sent::done);
}

// What many errors of earlier datagrams cost: no datagram to another peer, no wake-up, and no room
// for what arrives.
TEST(QuicSocketTest, errors_of_earlier_datagrams_cost_nothing) {
  const testing::Ethernet ethernet;
  PREDA_NEEDS_ETHERNET(ethernet);
  boost::asio::io_context io;
  auto where = resolve(HostPort{"127.0.0.1", 0}, AF_INET, true);
  ASSERT_TRUE(where);
  auto socket = QuicSocket::open(io, *where, 64 * 1024);
  auto peer = QuicSocket::open(io, *where, 64 * 1024);
  auto away = QuicSocket::open(io, *where, 64 * 1024);
  ASSERT_TRUE(socket && peer && away);
  const SocketAddress gone = (*away)->local();
  (*away)->close();
  const std::vector<std::byte> too_large(9000);
  const std::vector<std::byte> small(1000);
  for (int i = 0; i < 2000; ++i) {
    EXPECT_EQ((*socket)->send((*peer)->local(), too_large, too_large.size()),
              QuicSocket::Sent::lost);
    EXPECT_EQ((*socket)->send(gone, small, small.size()), QuicSocket::Sent::done);
  }
  int arrived = 0;
  const auto count = [&arrived](const SocketAddress&, ByteSpan) { ++arrived; };
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ((*socket)->send((*peer)->local(), small, small.size()), QuicSocket::Sent::done);
    EXPECT_EQ((*peer)->send((*socket)->local(), small, small.size()), QuicSocket::Sent::done);
    (*peer)->receive(count);
    (*socket)->receive(count);
  }
  EXPECT_EQ(arrived, 20);
  // The last send to nobody may have left an error: one wake-up takes it, then there is silence.
  (*socket)->receive(count);
  bool is_woken = false;
  (*socket)->wait_readable([&is_woken] { is_woken = true; });
  io.poll();
  EXPECT_FALSE(is_woken);
  (*socket)->close();
  io.poll();
}

// Answers leave from the address that was asked.
TEST(QuicSocketTest, a_host_with_several_addresses_answers_at_each) {
  boost::asio::io_context io;
  auto any = resolve(HostPort{"0.0.0.0", 0}, AF_INET, true);
  auto one = resolve(HostPort{"127.0.0.1", 0}, AF_INET, true);
  ASSERT_TRUE(any && one);
  auto server = QuicSocket::open(io, *any, 64 * 1024);
  auto client = QuicSocket::open(io, *one, 64 * 1024);
  ASSERT_TRUE(server && client);
  const std::vector<std::byte> bytes(100);
  for (const char* host : {"127.0.0.1", "127.0.0.2"}) {
    auto asked = resolve(HostPort{host, (*server)->local_port()}, AF_INET, true);
    ASSERT_TRUE(asked);
    ASSERT_EQ((*client)->send(*asked, bytes, bytes.size()), QuicSocket::Sent::done);
    (*server)->receive([&](const SocketAddress& from, ByteSpan) {
      EXPECT_EQ((*server)->send(from, bytes, bytes.size()), QuicSocket::Sent::done);
    });
    std::string answered_by;
    (*client)->receive(
        [&](const SocketAddress& from, ByteSpan) { answered_by = from.to_string(); });
    EXPECT_EQ(answered_by, asked->to_string());
  }
}

// Where the kernel cut large packets in pieces, the search for a path's packet size would find
// 64 KiB everywhere.
TEST(QuicSocketTest, a_socket_of_ipv6_reaches_ipv4_and_sends_no_fragments) {
  const testing::Ethernet ethernet;
  PREDA_NEEDS_ETHERNET(ethernet);
  boost::asio::io_context io;
  auto any = resolve(HostPort{"::", 0}, AF_INET6, true);
  auto one = resolve(HostPort{"127.0.0.1", 0}, AF_INET, true);
  ASSERT_TRUE(any && one);
  auto both = QuicSocket::open(io, *any, 64 * 1024);
  auto v4 = QuicSocket::open(io, *one, 64 * 1024);
  if (!both) GTEST_SKIP() << "no IPv6 here";
  ASSERT_TRUE(v4);
  auto peer = resolve(HostPort{"127.0.0.1", (*v4)->local_port()}, AF_INET6, true);
  ASSERT_TRUE(peer) << peer.error().to_string();
  const std::vector<std::byte> small(1472);
  const std::vector<std::byte> large(8952);
  EXPECT_EQ((*both)->send(*peer, large, large.size()), QuicSocket::Sent::lost);
  EXPECT_EQ((*both)->send(*peer, small, small.size()), QuicSocket::Sent::done);
  std::size_t answered = 0;
  (*v4)->receive([&](const SocketAddress& from, ByteSpan bytes) {
    EXPECT_EQ(bytes.size(), small.size());
    EXPECT_EQ((*v4)->send(from, small, small.size()), QuicSocket::Sent::done);
  });
  (*both)->receive([&](const SocketAddress& from, ByteSpan bytes) {
    EXPECT_TRUE(from.is_same(*peer));
    answered = bytes.size();
  });
  EXPECT_EQ(answered, small.size());
}

}  // namespace
}  // namespace predastore::net
