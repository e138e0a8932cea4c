#include "access/policy/ip_range.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <string>

namespace predastore::access::policy {
namespace {

constexpr std::array<std::uint8_t, 12> kMappedPrefix{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
constexpr unsigned kMappedPrefixBits = 96;

}  // namespace

std::optional<IpRange> IpRange::parse(std::string_view text) {
  const std::size_t slash = text.find('/');
  const std::string address{text.substr(0, slash)};
  IpRange range;
  range.is_ipv4 = address.find(':') == std::string::npos;
  if (address.find('\0') != std::string::npos ||
      ::inet_pton(range.is_ipv4 ? AF_INET : AF_INET6, address.c_str(), range.bytes.data()) != 1)
    return std::nullopt;
  const unsigned address_bits = range.is_ipv4 ? 32 : 128;
  range.prefix_bits = address_bits;
  if (slash != std::string_view::npos) {
    const char* end = text.data() + text.size();
    const auto parsed = std::from_chars(text.data() + slash + 1, end, range.prefix_bits);
    if (parsed.ec != std::errc{} || parsed.ptr != end || range.prefix_bits > address_bits)
      return std::nullopt;
  }
  const auto& b = range.bytes;
  if (range.prefix_bits >= kMappedPrefixBits &&
      std::equal(kMappedPrefix.begin(), kMappedPrefix.end(), b.begin()))
    return IpRange{{b[12], b[13], b[14], b[15]}, range.prefix_bits - kMappedPrefixBits, true};
  return range;
}

bool IpRange::contains(const IpRange& other) const {
  if (is_ipv4 != other.is_ipv4 || prefix_bits > other.prefix_bits) return false;
  const unsigned whole = prefix_bits / 8;
  const unsigned rest = prefix_bits % 8;
  return std::equal(bytes.begin(), bytes.begin() + whole, other.bytes.begin()) &&
         (rest == 0 || (bytes[whole] ^ other.bytes[whole]) >> (8 - rest) == 0);
}

}  // namespace predastore::access::policy
