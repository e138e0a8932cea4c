#include "procedures/ranges.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <utility>

#include "base/parse.h"

namespace predastore::procedures {
namespace {

constexpr std::string_view kEllipsis = "...";

std::optional<std::uint64_t> parse_bound(std::string_view text) {
  return parse_integer<std::uint32_t>(text);
}

}  // namespace

Result<std::vector<std::string>> expand_ranges(std::string_view pattern, std::size_t count_max) {
  std::vector<std::string> results(1);
  std::size_t copied = 0;
  for (std::size_t open = pattern.find('{'); open != std::string_view::npos;
       open = pattern.find('{', open + 1)) {
    const std::size_t close = pattern.find_first_of("{}", open + 1);
    if (close == std::string_view::npos || pattern[close] == '{') continue;
    const std::string_view range = pattern.substr(open + 1, close - open - 1);
    const std::size_t dots = range.find(kEllipsis);
    if (dots == std::string_view::npos && range.find("..") != std::string_view::npos)
      return make_error(
          ErrorCode::InvalidArgument,
          fmt::format("invalid range in \"{}\": use three dots, as in {{1...4}}", pattern));
    if (dots == std::string_view::npos) continue;
    const auto first = parse_bound(range.substr(0, dots));
    const auto last = parse_bound(range.substr(dots + kEllipsis.size()));
    if (!first || !last || *first > *last)
      return make_error(
          ErrorCode::InvalidArgument,
          fmt::format("invalid range in \"{}\": use ascending numbers, as in {{1...4}}", pattern));
    if ((*last - *first + 1) * results.size() > count_max)
      return make_error(ErrorCode::InvalidArgument,
                        fmt::format("\"{}\" expands to more than {} names", pattern, count_max));
    const std::string_view literal = pattern.substr(copied, open - copied);
    std::vector<std::string> longer;
    for (const std::string& prefix : results) {
      for (std::uint64_t number = *first; number <= *last; ++number)
        longer.push_back(fmt::format("{}{}{:0{}}", prefix, literal, number, dots));
    }
    results = std::move(longer);
    copied = close + 1;
  }
  for (std::string& result : results) result += pattern.substr(copied);
  return results;
}

}  // namespace predastore::procedures
