#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/parse.h"

namespace predastore {

// A whole number with the unit s, m, h or d, such as "7d".
inline std::optional<std::chrono::milliseconds> parse_lifetime(std::string_view text) {
  const auto count = parse_integer<std::uint16_t>(text.substr(0, text.size() - 1));
  if (!count) return std::nullopt;
  if (text.ends_with('s')) return std::chrono::seconds{*count};
  if (text.ends_with('m')) return std::chrono::minutes{*count};
  if (text.ends_with('h')) return std::chrono::hours{*count};
  if (text.ends_with('d')) return std::chrono::days{*count};
  return std::nullopt;
}

}  // namespace predastore
