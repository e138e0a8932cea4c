#pragma once

#include <algorithm>
#include <string_view>

#include "base/parse.h"

// The syntax of HTTP headers (RFC 9110, section 5), for headers that arrive in a query or a form
// and therefore bypass the HTTP parser.
namespace predastore::s3 {

inline bool is_header_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    constexpr std::string_view kSymbols = "!#$%&'*+-.^_`|~";
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           kSymbols.find(c) != std::string_view::npos;
  });
}

inline bool is_header_value(std::string_view value) {
  return std::ranges::all_of(value, [](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return byte == '\t' || (byte >= 0x20 && byte != 0x7f);
  });
}

inline std::string_view trim_header_value(std::string_view value) { return strip(value, " \t"); }

// Removes the first element of a comma-separated list, and returns it trimmed.
inline std::string_view take_list_element(std::string_view& list) {
  return trim_header_value(take_until(list, ','));
}

}  // namespace predastore::s3
