#include "outbound/url.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/address.hpp>
#include <boost/url/parse.hpp>

#include "base/parse.h"
#include "http/message.h"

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

bool is_in_network(std::string_view network, const std::string& address) {
  const bool is_v6 = address.find(':') != std::string::npos;
  const bool has_length = network.find('/') != std::string_view::npos;
  const std::string base{strip(take_until(network, '/'), "[]")};
  const std::size_t all_bits = is_v6 ? 128 : 32;
  const auto bits = has_length ? parse_integer<std::size_t>(network) : all_bits;
  const int family = is_v6 ? AF_INET6 : AF_INET;
  std::array<unsigned char, 16> wanted{};
  std::array<unsigned char, 16> actual{};
  if (!bits || *bits > all_bits || ::inet_pton(family, base.c_str(), wanted.data()) != 1 ||
      ::inet_pton(family, address.c_str(), actual.data()) != 1)
    return false;
  for (std::size_t bit = 0; bit < *bits; ++bit) {
    if (((wanted[bit / 8] ^ actual[bit / 8]) & (0x80 >> (bit % 8))) != 0) return false;
  }
  return true;
}

bool is_in_domain(std::string_view domain, const std::string& host) {
  const bool needs_subdomain = domain.starts_with("*.");
  const std::string parent = http::to_lower(strip(domain.substr(needs_subdomain ? 1 : 0), "."));
  const std::string name = http::to_lower(strip(host, "."));
  return !parent.empty() && (name.ends_with('.' + parent) || (!needs_subdomain && name == parent));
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

bool matches_no_proxy(std::string_view list, const Url& url) {
  if (list == "*") return true;
  while (!list.empty()) {
    const std::string_view entry = strip(take_until(list, ','));
    if (url.ip_address.empty() ? is_in_domain(entry, url.server.host)
                               : is_in_network(entry, url.ip_address))
      return true;
  }
  return false;
}

bool is_webhook_address(std::string_view address) {
  namespace ip = boost::asio::ip;
  boost::system::error_code error;
  const ip::address parsed = ip::make_address(std::string{address}, error);
  if (error) return false;
  // The metadata services of AWS, Google Cloud and Alibaba Cloud that are not link-local.
  if (list_contains("fd00:ec2::254 fd20:ce::254 100.100.100.200 ::ffff:100.100.100.200", ' ',
                    parsed.to_string()))
    return false;
  if (parsed.is_v6() && !parsed.to_v6().is_v4_mapped()) return !parsed.to_v6().is_link_local();
  const ip::address_v4 v4 =
      parsed.is_v4() ? parsed.to_v4() : ip::make_address_v4(ip::v4_mapped, parsed.to_v6());
  return v4.to_bytes()[0] != 169 || v4.to_bytes()[1] != 254;
}

}  // namespace predastore::outbound
