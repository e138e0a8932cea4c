#pragma once

#include <concepts>
#include <cstdint>
#include <string>

#include "base/size_text.h"

namespace predastore::cli {

// For people.
std::string duration_text(double seconds);          // 40 s, 12 min, 3.5 h
std::string time_text(std::int64_t ms_since_1970);  // 2026-01-31 23:59:59, UTC; "-" for zero

}  // namespace predastore::cli
