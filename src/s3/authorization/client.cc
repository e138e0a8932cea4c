#include "s3/authorization/client.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/host_port.h"
#include "s3/header_syntax.h"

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

}  // namespace

Client client_of(const http::Exchange& exchange, std::span<const IpRange> trusted_proxies) {
  const auto is_trusted = [&](std::string_view ip) {
    const auto address = IpRange::parse(ip);
    return address && std::ranges::any_of(trusted_proxies, [&](const IpRange& range) {
             return range.contains(*address);
           });
  };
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

}  // namespace predastore::s3
