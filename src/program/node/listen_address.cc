#include "node/listen_address.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <memory>

#include "base/host_port.h"
#include "env/blocking.h"
#include "env/sync.h"
#include "env/temporary_process.h"
#include "node/service_manager.h"
#include "telemetry/log.h"

namespace predastore::node {
namespace {

constexpr Duration kAgainAfter = 500ms;
// Without a notification, systemd would delay the boot and then fail the start.
constexpr Duration kReportWaitingAfter = 10s;
constexpr Duration kPortHeldFor = 5s;
constexpr Duration kPortAgainAfter = 50ms;

bool is_number(const std::string& host) {
  std::array<unsigned char, sizeof(in6_addr)> address{};
  return ::inet_pton(AF_INET, host.c_str(), address.data()) == 1 ||
         ::inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), address.data()) == 1;
}

bool is_of_this_machine(const addrinfo& found) {
  const int fd = ::socket(found.ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  const bool is_bound = ::bind(fd, found.ai_addr, found.ai_addrlen) == 0;
  ::close(fd);
  return is_bound;
}

bool is_wildcard_host(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

bool is_loopback_address(const std::string& address) {
  return address.starts_with("127.") || address == "::1";
}

bool is_unintended_loopback(const std::string& host, const std::string& address) {
  return !is_number(host) && host.find("localhost") == std::string::npos &&
         is_loopback_address(address);
}

Result<std::string> look_up(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_DGRAM;
  addrinfo* first = nullptr;
  const int failure = ::getaddrinfo(host.c_str(), nullptr, &hints, &first);
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> all{first, ::freeaddrinfo};
  if (failure != 0) return make_error(ErrorCode::Unavailable, ::gai_strerror(failure));
  for (const int family : {AF_INET, AF_INET6}) {
    for (const addrinfo* found = first; found != nullptr; found = found->ai_next) {
      if (found->ai_family != family || !is_of_this_machine(*found)) continue;
      std::array<char, NI_MAXHOST> text{};
      const int unnamed = ::getnameinfo(found->ai_addr, found->ai_addrlen, text.data(), text.size(),
                                        nullptr, 0, NI_NUMERICHOST);
      if (unnamed == 0) return std::string{text.data()};
    }
  }
  return make_error(ErrorCode::Unavailable, "no network interface of this machine has the address");
}

// Only what listening itself would meet: all other errors are told there.
bool is_in_use(const ListenAddress& at, PortKind kind) {
  addrinfo hints{};
  hints.ai_socktype = kind == PortKind::Udp ? SOCK_DGRAM : SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV | AI_PASSIVE;
  addrinfo* first = nullptr;
  if (::getaddrinfo(at.host.c_str(), std::to_string(at.port).c_str(), &hints, &first) != 0)
    return false;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> found{first, ::freeaddrinfo};
  const int fd = ::socket(found->ai_family, found->ai_socktype | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  // As the servers do: connections of the old process that are only remembered do not count.
  const int on = 1;
  if (kind == PortKind::Tcp) (void)::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  const bool is_held = ::bind(fd, found->ai_addr, found->ai_addrlen) != 0 && errno == EADDRINUSE;
  ::close(fd);
  return is_held;
}

}  // namespace

ListenAddress split_address(const std::string& address) {
  ListenAddress at;
  at.host = host_part(address);
  if (const auto parsed = parse_host_port(address)) at.port = parsed->port;
  return at;
}

Task<ListenAddress> find_listen_address(Environment env, std::string address) {
  ListenAddress at = split_address(address);
  if (is_wildcard_host(at.host)) co_return at;
  Instant report_at = env.clock.now() + kReportWaitingAfter;
  for (bool is_first = true;; is_first = false) {
    auto work = [host = at.host] { return look_up(host); };
    const Result<std::string> found = co_await run_blocking(env.blocking, std::move(work));
    if (found) {
      if (is_unintended_loopback(at.host, *found))
        telemetry::log_warn(
            "host name resolved to a loopback address, which other machines cannot reach",
            {{"address", address}, {"resolved", *found}});
      at.host = *found;
      co_return at;
    }
    if (is_first)
      telemetry::log_warn("waiting for the listen address",
                          {{"address", address}, {"reason", found.error().detail}});
    if (env.clock.now() >= report_at) {
      tell_service_manager("READY=1\nSTATUS=waiting for the listen address " + address);
      report_at = kNever;
    }
    co_await sleep_for(env.clock, kAgainAfter);
  }
}

Task<Result<ListenAddress>> try_listen_address(Environment env, std::string address) {
  ListenAddress at = split_address(address);
  if (is_wildcard_host(at.host)) co_return at;
  auto work = [host = at.host] { return look_up(host); };
  Result<std::string> found = co_await run_blocking(env.blocking, std::move(work));
  if (!found)
    co_return make_error(found.error().code,
                         fmt::format("cannot listen on {}: {}", address, found.error().detail));
  at.host = *std::move(found);
  co_return at;
}

Result<void> check_advertised_address(const std::string& address) {
  const std::string host = split_address(address).host;
  PREDA_TRY(const std::string resolved, look_up(host));
  if (!is_unintended_loopback(host, resolved)) return {};
  return make_error(
      ErrorCode::InvalidArgument,
      fmt::format("{} resolves to the loopback address {} on this machine, so other machines could "
                  "not reach the node. Correct /etc/hosts, or use an IP address",
                  host, resolved));
}

Task<void> wait_for_port(Environment env, ListenAddress at, PortKind kind) {
  if (is_temporary_process()) co_return;
  const Instant until = env.clock.now() + kPortHeldFor;
  while (is_in_use(at, kind) && env.clock.now() < until)
    co_await sleep_for(env.clock, kPortAgainAfter);
}

}  // namespace predastore::node
