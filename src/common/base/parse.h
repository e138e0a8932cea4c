#pragma once

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>

namespace predastore {

// None unless all of `text` is a number that fits. Spaces, "+" and "0x" are rejected.
template <class Integer>
std::optional<Integer> parse_integer(std::string_view text, int base = 10) {
  Integer number = 0;
  const char* end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, number, base);
  if (parsed.ec != std::errc{} || parsed.ptr != end) return std::nullopt;
  return number;
}

// Removes the first item and its separator from `list`, and returns the item.
inline std::string_view take_until(std::string_view& list, char separator) {
  const std::string_view item = list.substr(0, list.find(separator));
  list.remove_prefix(std::min(item.size() + 1, list.size()));
  return item;
}

inline bool list_contains(std::string_view list, char separator, std::string_view item) {
  while (!list.empty()) {
    if (take_until(list, separator) == item) return true;
  }
  return false;
}

inline std::string_view strip(std::string_view text, std::string_view padding = " \t\r\n") {
  text.remove_prefix(std::min(text.find_first_not_of(padding), text.size()));
  return text.substr(0, text.find_last_not_of(padding) + 1);
}

inline bool is_digits(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
}

inline bool is_lower_hex(std::string_view text, std::size_t digit_count) {
  const auto is_valid = [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); };
  return text.size() == digit_count && std::ranges::all_of(text, is_valid);
}

}  // namespace predastore
