#include "s3/authorization/client.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include "base/host_port.h"
#include "s3wire/header_syntax.h"

namespace predastore::s3 {
namespace {

using access::policy::IpRange;

std::vector<std::string_view> forwarded_values(const http::Headers& headers,
                                               std::string_view name) {
  std::vector<std::string_view> values;
  for (std::string_view list : headers.all(name)) {
    while (!list.empty()) values.push_back(take_list_element(list));
  }
  return values;
}

// Removes the port, the IPv6 zone and the prefix of a mapped IPv4 address. Empty if invalid.
std::string_view plain_ip(std::string_view address) {
  constexpr std::string_view kMapped = "::ffff:";
  if (address.starts_with('[') || std::ranges::count(address, ':') == 1)
    address = host_part(address);
  address = address.substr(0, address.find('%'));
  if (address.starts_with(kMapped) && address.find('.') != std::string_view::npos)
    address.remove_prefix(kMapped.size());
  const bool is_valid = address.find('/') == std::string_view::npos && IpRange::parse(address);
  return is_valid ? address : std::string_view{};
}

bool is_in_ranges(std::string_view ip, std::span<const IpRange> ranges) {
  const auto address = IpRange::parse(ip);
  return address && std::ranges::any_of(
                        ranges, [&](const IpRange& range) { return range.contains(*address); });
}

}  // namespace

Client client_of(const http::Exchange& exchange, std::span<const IpRange> trusted_proxies) {
  const auto is_trusted = [&](std::string_view ip) { return is_in_ranges(ip, trusted_proxies); };
  Client client{std::string{plain_ip(exchange.remote_address())}, exchange.is_tls()};
  if (!is_trusted(client.ip)) return client;
  const http::Headers& headers = exchange.request().headers;
  auto hops = forwarded_values(headers, "x-forwarded-for");
  const auto schemes = forwarded_values(headers, "x-forwarded-proto");
  client.is_proxied = !hops.empty() || !schemes.empty();
  for (; !hops.empty() && is_trusted(client.ip); hops.pop_back()) client.ip = plain_ip(hops.back());
  if (schemes.empty()) return client;
  client.is_secure = std::ranges::all_of(
      schemes, [](std::string_view scheme) { return http::equal_ignoring_case(scheme, "https"); });
  return client;
}

access::RequestContext context_of(Client client, const http::Headers& headers, WallTime received,
                                  std::string region) {
  access::RequestContext context;
  context.source_ip = std::move(client.ip);
  context.is_secure = client.is_secure;
  if (const std::string* agent = headers.find("user-agent")) context.user_agent = *agent;
  if (const std::string* referer = headers.find("referer")) context.referer = *referer;
  context.received = received;
  context.region = std::move(region);
  return context;
}

bool is_limited_peer(std::string_view ip, std::span<const IpRange> trusted_proxies) {
  static const std::array kLoopback{*IpRange::parse("127.0.0.0/8"), *IpRange::parse("::1")};
  ip = plain_ip(ip);
  return !is_in_ranges(ip, kLoopback) && !is_in_ranges(ip, trusted_proxies);
}

}  // namespace predastore::s3
