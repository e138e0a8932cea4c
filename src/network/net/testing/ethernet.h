#pragma once

// A network of this thread's own whose loopback device takes no more than an Ethernet does. What is
// wrong with packets that are too large never shows on the usual one, which takes 64 KiB.
#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>

namespace predastore::net::testing {

// Sockets that the thread opens while this lives are in that network. Needs root.
class Ethernet {
 public:
  explicit Ethernet(int mtu = 1500) : before_(::open("/proc/thread-self/ns/net", O_RDONLY)) {
    if (before_ < 0 || ::unshare(CLONE_NEWNET) != 0) return;
    const int fd = ::socket(AF_INET, SOCK_DGRAM, 0);
    ifreq request{};
    std::strcpy(request.ifr_name, "lo");  // NOLINT: it fits
    request.ifr_mtu = mtu;
    const bool is_narrow = ::ioctl(fd, SIOCSIFMTU, &request) == 0;
    request.ifr_flags = IFF_UP;
    is_made_ = ::ioctl(fd, SIOCSIFFLAGS, &request) == 0 && is_narrow;
    ::close(fd);
  }
  Ethernet(const Ethernet&) = delete;
  Ethernet& operator=(const Ethernet&) = delete;
  ~Ethernet() {
    if (before_ < 0) return;
    (void)::setns(before_, CLONE_NEWNET);
    ::close(before_);
  }
  bool is_made() const { return is_made_; }

 private:
  int before_;
  bool is_made_ = false;
};

#define PREDA_NEEDS_ETHERNET(ethernet) \
  if (!(ethernet).is_made()) GTEST_SKIP() << "network namespaces are not allowed here"

}  // namespace predastore::net::testing
