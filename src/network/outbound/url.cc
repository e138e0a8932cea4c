#include "outbound/url.h"

#include <arpa/inet.h>

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <boost/url/parse.hpp>

namespace predastore::outbound {
namespace {

constexpr std::size_t kOriginMaxBytes = 1024;

Error invalid_url() {
  return make_error(ErrorCode::InvalidArgument, "the endpoint must be http(s)://HOST[:PORT]");
}

// libcurl also accepts international names and IPv6 zones, which RFC 3986 lacks.
std::string without_extensions(std::string origin) {
  std::ranges::replace_if(origin, [](unsigned char c) { return c >= 0x80; }, 'x');
  const std::size_t zone = origin.find('%');
  const std::size_t end = origin.find_first_not_of(
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-", zone + 1);
  if (zone < end && end != origin.npos && origin[end] == ']') origin.erase(zone, end - zone);
  return origin;
}

}  // namespace

Result<Url> parse_url(std::string_view text) {
  // Only the origin must follow RFC 3986. Webhook URLs often have brackets or bars in their query.
  const std::string_view origin = text.substr(0, text.find_first_of("/?#", sizeof "http://"));
  if (origin.size() > kOriginMaxBytes) return invalid_url();
  const std::string standard = without_extensions(std::string{origin});
  const auto parsed = boost::urls::parse_absolute_uri(standard);
  if (!parsed || (parsed->scheme() != "http" && parsed->scheme() != "https") ||
      parsed->has_userinfo() || parsed->encoded_host().empty() ||
      parsed->host_type() == boost::urls::host_type::ipvfuture ||
      standard.find_first_of("%!$&'()*+,;=") != std::string_view::npos)
    return invalid_url();
  Url url{.is_https = parsed->scheme() == "https",
          .origin = std::string{origin},
          .target = std::string{text.substr(origin.size())}};
  const std::uint16_t default_port = url.is_https ? 443 : 80;
  std::string_view address = origin.substr(origin.find("//") + 2);
  if (address.ends_with(':')) address.remove_suffix(1);
  const auto server = parse_host_port(address, default_port);
  if (!server) return invalid_url();
  url.server = *server;
  url.authority = server->port == default_port ? url_host(server->host) : server->to_string();
  if (parsed->host_type() == boost::urls::host_type::ipv6) {
    url.ip_address = parsed->host_ipv6_address().to_string();
  } else if (in_addr ipv4{}; ::inet_aton(server->host.c_str(), &ipv4) != 0) {
    // Resolvers also accept forms such as 127.1 and 0x7f000001.
    url.ip_address = boost::urls::ipv4_address{ntohl(ipv4.s_addr)}.to_string();
  }
  url.is_loopback =
      server->host == "localhost" || url.ip_address == "::1" || url.ip_address.starts_with("127.");
  return url;
}

Result<Url> parse_endpoint(std::string_view text) {
  Result<Url> url = parse_url(text.substr(0, text.find_last_not_of('/') + 1));
  if (url && !url->target.empty()) return invalid_url();
  return url;
}

bool is_webhook_address(std::string_view address) {
  namespace ip = boost::asio::ip;
  boost::system::error_code error;
  const ip::address parsed = ip::make_address(std::string{address}, error);
  if (error) return false;
  if (parsed.is_v6() && !parsed.to_v6().is_v4_mapped()) return !parsed.to_v6().is_link_local();
  const ip::address_v4 v4 =
      parsed.is_v4() ? parsed.to_v4() : ip::make_address_v4(ip::v4_mapped, parsed.to_v6());
  return v4.to_bytes()[0] != 169 || v4.to_bytes()[1] != 254;
}

}  // namespace predastore::outbound
