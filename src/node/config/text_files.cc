// Text files as they are, and what is wrong with them.
#include <fmt/format.h>

#include "node/config/config.h"

namespace predastore::node {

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
