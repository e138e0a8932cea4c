#pragma once

#include <string_view>

namespace predastore {

// AWS's rules for new general purpose buckets: 3..63 of a-z 0-9 . -, beginning and ending with a
// letter or digit, no two dots in a row, not of the form of an IPv4 address, and none of the
// reserved prefixes and suffixes.
bool is_bucket_name(std::string_view name);

}  // namespace predastore
