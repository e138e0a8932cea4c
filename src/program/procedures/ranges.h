#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace predastore::procedures {

// Expands each "{FIRST...LAST}": "disk{08...10}" gives disk08, disk09 and disk10. Other braces are
// literal. InvalidArgument: a malformed range, or more than `count_max` results.
Result<std::vector<std::string>> expand_ranges(std::string_view pattern, std::size_t count_max);

}  // namespace predastore::procedures
