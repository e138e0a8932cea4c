#include "cli/server/free_ports.h"

#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <utility>

namespace predastore::cli {
namespace {

class LoopbackSocket {
 public:
  explicit LoopbackSocket(int type) : socket_(::socket(AF_INET, type | SOCK_CLOEXEC, 0)) {}

  bool bind(std::uint16_t wanted_port) {
    address_.sin_family = AF_INET;
    address_.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address_.sin_port = htons(wanted_port);
    socklen_t size = sizeof address_;
    return socket_.get() >= 0 && ::bind(socket_.get(), address(), size) == 0 &&
           ::getsockname(socket_.get(), address(), &size) == 0;
  }
  bool allow_reuse() {
    const int on = 1;
    return ::setsockopt(socket_.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0;
  }
  // A connected UDP socket receives only from its peer. Connecting sends nothing.
  bool ignore_datagrams() {
    constexpr std::uint16_t kDiscardPort = 9;
    address_.sin_port = htons(kDiscardPort);
    return ::connect(socket_.get(), address(), sizeof address_) == 0;
  }
  std::uint16_t port() const { return ntohs(address_.sin_port); }
  Descriptor release() { return std::move(socket_); }

 private:
  sockaddr* address() { return reinterpret_cast<sockaddr*>(&address_); }

  Descriptor socket_;
  sockaddr_in address_{};
};

// The errno of binding to `address` as a server does, or 0.
int bind_error_at(const addrinfo& address) {
  const Descriptor probe{::socket(address.ai_family, address.ai_socktype | SOCK_CLOEXEC, 0)};
  const int on = 1;
  (void)::setsockopt(probe.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  return ::bind(probe.get(), address.ai_addr, address.ai_addrlen) == 0 ? 0 : errno;
}

}  // namespace

// Reuse is allowed only after binding, so that two reservations never get the same port.
Result<std::uint16_t> PortReservations::add() {
  constexpr int kAttemptsMax = 100;
  for (int attempt = 1;; ++attempt) {
    LoopbackSocket tcp{SOCK_STREAM}, udp{SOCK_DGRAM};
    if (tcp.bind(0) && udp.bind(tcp.port()) && udp.ignore_datagrams() && tcp.allow_reuse() &&
        udp.allow_reuse()) {
      sockets_.push_back(tcp.release());
      sockets_.push_back(udp.release());
      return tcp.port();
    }
    if (const int number = errno; number != EADDRINUSE || attempt == kAttemptsMax)
      return error_of(number, "cannot find a free port on 127.0.0.1");
  }
}

bool is_port_in_use(std::uint16_t port) {
  LoopbackSocket tcp{SOCK_STREAM}, udp{SOCK_DGRAM};
  tcp.allow_reuse();  // as the server does, to disregard closed connections
  return (!tcp.bind(port) || !udp.bind(port)) && errno == EADDRINUSE;
}

Result<void> check_can_listen(const HostPort& address, int socket_type) {
  constexpr int kReleasePollMs = 50;
  constexpr int kReleaseWaitMs = 5000;
  addrinfo hints{};
  hints.ai_socktype = socket_type;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found) !=
      0)
    return {};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner{found, ::freeaddrinfo};
  const addrinfo* chosen = found;  // a server prefers IPv4
  while (chosen != nullptr && chosen->ai_family != AF_INET) chosen = chosen->ai_next;
  if (chosen == nullptr) chosen = found;
  int number = bind_error_at(*chosen);
  for (int waited_ms = 0; number == EADDRINUSE && waited_ms < kReleaseWaitMs;
       waited_ms += kReleasePollMs) {
    ::poll(nullptr, 0, kReleasePollMs);
    number = bind_error_at(*chosen);
  }
  if (number != EADDRINUSE && number != EACCES) return {};
  return make_error(ErrorCode::Io,
                    "cannot listen on " + address.to_string() + ": " + std::strerror(number));
}

}  // namespace predastore::cli
