#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "model/ids.h"

// Paging by prefix, delimiter and marker, shared by the listings of objects, uploads and versions.
namespace predastore::meta {

// The common prefix of `key`, including the first delimiter after `prefix`. Empty if it has none.
std::string common_prefix_of(std::string_view key, std::string_view prefix,
                             std::string_view delimiter);

std::uint32_t entries_max(std::uint32_t asked);

// The first row key after all names that start with `text`.
std::string behind(Incarnation incarnation, std::string_view text);

// The first row key after the name `start_after`, or after the common prefix that contains it.
std::string first_after(Incarnation incarnation, const std::string& prefix,
                        const std::string& delimiter, const std::string& start_after);

}  // namespace predastore::meta
