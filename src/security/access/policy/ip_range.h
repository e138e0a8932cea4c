#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace predastore::access::policy {

// An IPv4 or IPv6 network. A single address is a range with all bits fixed.
struct IpRange {
  std::array<std::uint8_t, 16> bytes{};  // IPv4 uses the first four
  unsigned prefix_bits = 0;
  bool is_ipv4 = false;

  // "192.0.2.1", "192.0.2.0/24" or "2001:db8::/32". IPv4-mapped addresses become IPv4.
  static std::optional<IpRange> parse(std::string_view text);
  bool contains(const IpRange& other) const;
};

}  // namespace predastore::access::policy
