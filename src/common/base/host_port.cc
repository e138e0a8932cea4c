#include "base/host_port.h"

#include <fmt/format.h>

#include "base/parse.h"

namespace predastore {
namespace {

std::size_t port_separator(std::string_view address) {
  return address.ends_with(']') ? std::string_view::npos : address.rfind(':');
}

}  // namespace

std::string HostPort::to_string() const { return fmt::format("{}:{}", url_host(host), port); }

Result<HostPort> parse_host_port(std::string_view text, std::uint16_t default_port) {
  HostPort address{std::string{host_part(text)}, default_port};
  if (const std::size_t colon = port_separator(text); colon != std::string_view::npos) {
    address.port = parse_integer<std::uint16_t>(text.substr(colon + 1)).value_or(0);
  }
  if (address.host.empty() || address.port == 0)
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("invalid address \"{}\": expected host:port", text));
  return address;
}

std::string_view host_part(std::string_view address) {
  const std::string_view host = address.substr(0, port_separator(address));
  const bool has_brackets = host.starts_with('[') && host.ends_with(']');
  return has_brackets ? host.substr(1, host.size() - 2) : host;
}

std::string url_host(std::string_view host) {
  const bool is_ipv6 = host.find(':') != std::string_view::npos && !host.starts_with('[');
  return is_ipv6 ? fmt::format("[{}]", host) : std::string{host};
}

}  // namespace predastore
