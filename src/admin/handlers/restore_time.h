#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"

namespace predastore::admin {

// Milliseconds since 1970, from ISO 8601 with a time zone.
Result<std::int64_t> parse_restore_time(std::string_view text);

}  // namespace predastore::admin
