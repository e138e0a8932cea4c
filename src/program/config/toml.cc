#include "config/toml.h"

#include <algorithm>
#include <numeric>
#include <vector>

#include "config/config.h"

namespace predastore::node {
namespace {

constexpr std::size_t kTomlMaxBytes = std::size_t{1} << 20;
constexpr std::size_t kTomlDepthMax = 64;

// The offset behind the string that starts at `at`.
std::size_t skip_toml_string(std::string_view text, std::size_t at) {
  const char quote = text[at];
  const std::string triple(3, quote);
  const bool is_multiline = text.substr(at).starts_with(triple);
  for (at += is_multiline ? 3U : 1U; at < text.size(); ++at) {
    if (quote == '"' && text[at] == '\\')
      ++at;
    else if (!is_multiline && (text[at] == quote || text[at] == '\n'))
      return at + 1;
    else if (is_multiline && text.substr(at).starts_with(triple))
      return text.find_first_not_of(quote, at);  // the content may end with quotes
  }
  return at;
}

// toml++ recurses for each part of a dotted key, and does not count those towards its own limit.
std::optional<std::size_t> find_excess_depth(std::string_view text) {
  std::vector<std::size_t> levels{0};  // for each open bracket, the dots of the current key
  for (std::size_t at = 0; at < text.size();) {
    const char c = text[at];
    if (c == '"' || c == '\'' || c == '#') {
      at = c == '#' ? text.find('\n', at) : skip_toml_string(text, at);
      continue;
    }
    if (c == '.') ++levels.back();
    if (c == ',' || c == '\n') levels.back() = 0;
    if (c == '[' || c == '{') levels.push_back(0);
    if ((c == ']' || c == '}') && levels.size() > 1) levels.pop_back();
    if (std::accumulate(levels.begin(), levels.end(), levels.size()) > kTomlDepthMax) return at;
    ++at;
  }
  return std::nullopt;
}

}  // namespace

TomlDocument parse_toml(std::string_view text) {
  if (text.size() > kTomlMaxBytes) return {.error = "the file is larger than 1 MiB"};
  if (const std::string_view problem = encoding_problem(text); !problem.empty())
    return {.error = std::string{problem}};
  if (const auto offset = find_excess_depth(text)) {
    const auto line = std::ranges::count(text.substr(0, *offset), '\n') + 1;
    return {.error = "a dotted key is too long, or values are nested more than 64 levels deep",
            .at = {static_cast<toml::source_index>(line), 1}};
  }
  try {
    return {.root = toml::parse(text)};
  } catch (const toml::parse_error& error) {
    return {.error = std::string{error.description()}, .at = error.source().begin};
  } catch (const std::logic_error&) {
    return {.error = "the file is not valid TOML"};
  }
}

}  // namespace predastore::node
