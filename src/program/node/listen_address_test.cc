#include "node/listen_address.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include "env/host.h"
#include "env/run_task.h"

namespace predastore::node {
namespace {

TEST(ListenAddress, is_split_at_its_last_colon) {
  EXPECT_EQ(split_address("10.0.0.1:9000").host, "10.0.0.1");
  EXPECT_EQ(split_address("10.0.0.1:9000").port, 9000);
  EXPECT_EQ(split_address("[::1]:80").host, "::1");
  EXPECT_EQ(split_address("[::1]:80").port, 80);
}

TEST(ListenAddress, numbers_stay_and_names_become_numbers) {
  ProductionHost host{1, 1};
  const auto find = [&host](const char* address) {
    return run_until_done(host.loop, find_listen_address(host.environment(), address));
  };
  EXPECT_EQ(find("127.0.0.1:9000").host, "127.0.0.1");
  EXPECT_EQ(find("[::]:9000").host, "::");
  const ListenAddress named = find("localhost:9000");
  EXPECT_TRUE(named.host == "127.0.0.1" || named.host == "::1") << named.host;
  EXPECT_EQ(named.port, 9000);
}

// A port of 127.0.0.1, as a process holds it that is still ending.
class HeldPort {
 public:
  explicit HeldPort(int type) : fd_(::socket(AF_INET, type | SOCK_CLOEXEC, 0)) {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(at);
    const auto address = reinterpret_cast<sockaddr*>(&at);
    EXPECT_EQ(::bind(fd_, address, size), 0);
    if (type == SOCK_STREAM) {
      EXPECT_EQ(::listen(fd_, 1), 0);
    }
    EXPECT_EQ(::getsockname(fd_, address, &size), 0);
    at_ = ListenAddress{"127.0.0.1", ntohs(at.sin_port)};
  }
  ~HeldPort() { release(); }
  void release() {
    if (fd_ >= 0) ::close(std::exchange(fd_, -1));
  }
  const ListenAddress& at() const { return at_; }

 private:
  int fd_;
  ListenAddress at_;
};

TEST(ListenAddress, a_port_that_an_ending_process_holds_is_waited_for) {
  ProductionHost host{1, 1};
  const Environment env = host.environment();
  for (const auto& [type, kind] :
       {std::pair{SOCK_DGRAM, PortKind::Udp}, std::pair{SOCK_STREAM, PortKind::Tcp}}) {
    HeldPort port{type};
    bool is_released = false;
    env.clock.call_at(env.clock.now() + 200ms, [&port, &is_released] {
      port.release();
      is_released = true;
    });
    run_until_done(host.loop, wait_for_port(env, port.at(), kind));
    EXPECT_TRUE(is_released);
  }
}

TEST(ListenAddress, a_port_that_stays_in_use_is_not_waited_for_for_ever) {
  ProductionHost host{1, 1};
  const HeldPort port{SOCK_DGRAM};
  run_until_done(host.loop, wait_for_port(host.environment(), port.at(), PortKind::Udp));
}

}  // namespace
}  // namespace predastore::node
