#pragma once

#include <string>
#include <string_view>

#include "base/host_port.h"

namespace predastore::outbound {

struct Url {
  bool is_https = false;
  bool is_loopback = false;
  std::string origin{};     // http(s)://HOST[:PORT], as written
  std::string authority{};  // HOST[:PORT], without the scheme's default port
  HostPort server{};
  std::string ip_address{};  // in canonical form; empty if the host is a name
  std::string target{};      // all that follows the origin, neither decoded nor validated
};

// InvalidArgument unless the text starts with http(s)://HOST[:PORT]. Credentials are rejected.
Result<Url> parse_url(std::string_view text);
// The same, but only slashes may follow.
Result<Url> parse_endpoint(std::string_view text);

// Whether a value of no_proxy lists the URL's host. See docs/reference/events.md.
bool matches_no_proxy(std::string_view list, const Url& url);

// False for link-local and other addresses where cloud providers serve the credentials of a
// machine.
bool is_webhook_address(std::string_view address);

}  // namespace predastore::outbound
