#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace predastore {

struct HostPort {
  std::string host;  // a name or an IP address, without brackets
  std::uint16_t port = 0;

  std::string to_string() const;
};

// Parses "host:port" or "[IPv6]:port". The port may be omitted if `default_port` is not 0.
Result<HostPort> parse_host_port(std::string_view text, std::uint16_t default_port = 0);

// The host of an address that may have a port, without brackets. Does not validate the address.
std::string_view host_part(std::string_view address);

// The host as it is written in a URL: an IPv6 address gets brackets.
std::string url_host(std::string_view host);

}  // namespace predastore
