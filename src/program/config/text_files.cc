// Text files as they are, and what is wrong with them.
#include <fmt/format.h>

#include <algorithm>

#include "config/config.h"

namespace predastore::node {

// A host name that a bucket's name may stand before.
bool is_domain(std::string_view text) {
  const bool has_letter = std::ranges::any_of(text, [](char c) { return c >= 'a' && c <= 'z'; });
  const bool is_clean = std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.';
  });
  return has_letter && is_clean && text.front() != '.' && text.back() != '.' &&
         text.find("..") == std::string_view::npos;
}

std::string ConfigCheck::report(std::string_view path) const {
  std::string text;
  for (const ConfigProblem& problem : problems) {
    text +=
        fmt::format("{}:{}:{}: error: {}\n", path, problem.line, problem.column, problem.message);
  }
  return text;
}

// Editors on Windows write UTF-16. Each character of ours then has a NUL beside it.
std::string_view encoding_problem(std::string_view text) {
  const bool is_utf16 = text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff") ||
                        text.find('\0') != std::string_view::npos;
  return is_utf16 ? "the file is UTF-16 or binary: save it as UTF-8" : "";
}

}  // namespace predastore::node
