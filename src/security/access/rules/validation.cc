#include "access/rules/validation.h"

#include <fmt/format.h>

#include <algorithm>

namespace predastore::access {

bool NameRule::accepts(std::string_view name) const {
  return name.size() >= length_min && name.size() <= length_max &&
         std::ranges::all_of(name, [this](char c) {
           return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
                  punctuation.find(c) != std::string_view::npos;
         });
}

Result<void> NameRule::check(std::string_view what, std::string_view name) const {
  if (accepts(name)) return {};
  return make_error(ErrorCode::InvalidArgument,
                    fmt::format("invalid {}: use {} to {} characters of A-Z a-z 0-9 {}", what,
                                length_min, length_max, punctuation));
}

Result<void> check_text(std::string_view what, std::string_view text, std::size_t max_bytes) {
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; };
  if (text.size() <= max_bytes && std::ranges::none_of(text, is_control)) return {};
  return make_error(
      ErrorCode::InvalidArgument,
      fmt::format("invalid {}: use at most {} bytes and no control characters", what, max_bytes));
}

Result<void> check_limit(std::string_view what, std::ptrdiff_t count, std::ptrdiff_t limit) {
  if (count <= limit) return {};
  return make_error(ErrorCode::NoSpace,
                    fmt::format("cannot exceed the limit of {} {}", limit, what));
}

Error not_found(std::string_view what, std::string_view name) {
  return make_error(ErrorCode::NotFound, fmt::format("there is no {} {}", what, name));
}

Error already_exists(std::string_view what, std::string_view name) {
  return make_error(ErrorCode::AlreadyExists, fmt::format("{} {} already exists", what, name));
}

}  // namespace predastore::access
