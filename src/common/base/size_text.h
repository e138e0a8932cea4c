#pragma once

#include <fmt/format.h>

#include <concepts>
#include <iterator>
#include <string>

namespace predastore {

// For example, "1.5 MiB".
inline std::string size_text(double bytes) {
  constexpr const char* kUnits[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  std::size_t unit = 0;
  while (bytes >= 1024 && unit + 1 < std::size(kUnits)) {
    bytes /= 1024;
    ++unit;
  }
  return fmt::format("{:.{}f} {}", bytes, unit == 0 ? 0 : 1, kUnits[unit]);
}
std::string size_text(std::integral auto bytes) { return size_text(static_cast<double>(bytes)); }

}  // namespace predastore
