#include "node/startup_progress.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <fstream>
#include <string>

#include "env/testing/fakes.h"

namespace predastore::node {
namespace {

// Stands in for systemd.
class StartupProgressTest : public ::testing::Test {
 protected:
  void SetUp() override {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    ASSERT_EQ(::bind(socket_, generic, sizeof(sa_family_t)), 0);  // a free abstract name
    socklen_t size = sizeof(address);
    ASSERT_EQ(::getsockname(socket_, generic, &size), 0);
    address.sun_path[0] = '@';
    ::setenv("NOTIFY_SOCKET", address.sun_path, 1);
  }
  void TearDown() override {
    ::unsetenv("NOTIFY_SOCKET");
    ::close(socket_);
  }
  std::string message_after_reading(std::uint64_t bytes) {
    read_bytes_ += bytes;
    clock_.advance(10s);
    std::array<char, 256> message{};
    return ::recv(socket_, message.data(), message.size() - 1, MSG_DONTWAIT) > 0 ? message.data()
                                                                                 : "";
  }

  int socket_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  fakes::TestClock clock_;
  std::uint64_t read_bytes_ = 0;
};

TEST_F(StartupProgressTest, the_timeout_is_extended_only_while_the_start_makes_progress) {
  const auto extends = ::testing::StartsWith("EXTEND_TIMEOUT_USEC=90000000\n");
  {
    const StartupProgress progress{clock_, [this] { return read_bytes_; }};
    EXPECT_THAT(message_after_reading(1'000'000), extends);
    for (int i = 0; i < 100; ++i) EXPECT_EQ(message_after_reading(1000), "");
    EXPECT_THAT(message_after_reading(1'000'000), extends);
  }
  EXPECT_EQ(message_after_reading(1'000'000), "");
}

TEST_F(StartupProgressTest, reading_a_file_counts_as_progress) {
  const StartupProgress progress{clock_};
  std::ifstream{"/proc/self/exe"}.ignore(100'000);
  EXPECT_NE(message_after_reading(0), "");
}

}  // namespace
}  // namespace predastore::node
