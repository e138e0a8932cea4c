#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"

namespace predastore::admin {

// ISO 8601 to milliseconds since 1970. The zone is required: a local time that is read as UTC would
// restore the wrong versions.
Result<std::int64_t> parse_restore_time(std::string_view text);

}  // namespace predastore::admin
