#include "procedures/host_check.h"

#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/ip/udp.hpp>
#include <cerrno>
#include <optional>

#include "env/open_path.h"

namespace predastore::procedures {
namespace {

std::optional<boost::asio::ip::address> parse_ip_address(const std::string& host) {
  const bool has_brackets = host.starts_with('[') && host.ends_with(']');
  boost::system::error_code error;
  auto parsed =
      boost::asio::ip::make_address(has_brackets ? host.substr(1, host.size() - 2) : host, error);
  if (error) return std::nullopt;
  return parsed;
}

}  // namespace

// An IPv6 address has at least two colons.
bool is_bare_host(const std::string& host) {
  return std::ranges::count(host, ':') != 1 && host.find('/') == std::string::npos &&
         host.find("]:") == std::string::npos;
}

bool is_wildcard_host(const std::string& host) {
  const auto parsed = parse_ip_address(host);
  return parsed && parsed->is_unspecified();
}

bool is_foreign_host(const std::string& host) {
  const auto parsed = parse_ip_address(host);
  if (!parsed) return false;
  const boost::asio::ip::udp::endpoint endpoint{*parsed, 0};
  const Descriptor probe{::socket(endpoint.protocol().family(), SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  if (probe.get() < 0) return errno == EAFNOSUPPORT;
  return ::bind(probe.get(), endpoint.data(), static_cast<socklen_t>(endpoint.size())) != 0 &&
         errno == EADDRNOTAVAIL;
}

}  // namespace predastore::procedures
