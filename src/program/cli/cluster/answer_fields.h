#pragma once

#include <concepts>
#include <cstdint>
#include <string>

namespace predastore::cli {

// For people.
std::string size_text(double bytes);  // 1.5 MiB
std::string size_text(std::integral auto bytes) { return size_text(static_cast<double>(bytes)); }
std::string duration_text(double seconds);          // 40 s, 12 min, 3.5 h
std::string time_text(std::int64_t ms_since_1970);  // 2026-01-31 23:59:59, UTC; "-" for zero

}  // namespace predastore::cli
