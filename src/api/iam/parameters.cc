#include "iam/parameters.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "access/rules/entities.h"
#include "base/parse.h"
#include "base/utf8.h"
#include "s3wire/query.h"

namespace predastore::iam {
namespace {

constexpr std::ptrdiff_t kParametersMax = 500;

std::string member_name(std::string_view list, std::size_t number, std::string_view suffix) {
  return fmt::format("{}.member.{}{}", list, number, suffix);
}

}  // namespace

Error invalid(std::string message) {
  return make_error(ErrorCode::InvalidArgument, std::move(message));
}

Result<Parameters> Parameters::parse(std::string_view form) {
  if (std::ranges::count(form, '&') > kParametersMax)
    return invalid("the request has more than 500 parameters");
  const auto query = s3::Query::parse(form);
  if (!query) return invalid("a parameter is repeated, or has an invalid percent-encoding");
  Parameters parameters;
  for (const auto& [name, value] : query->parameters()) {
    if (!is_utf8(name) || !is_utf8(value)) return invalid("a parameter is not valid UTF-8");
    if (!name.starts_with("X-Amz-")) parameters.values_.emplace(name, value);
  }
  return parameters;
}

Result<void> Parameters::accept_only(std::string_view names) const {
  constexpr std::string_view kIndex = ".member.N";
  std::set<std::string> accepted{"Action", "Version"};
  while (!names.empty()) {
    const std::string_view name = take_until(names, ' ');
    const std::size_t index_at = name.find(kIndex);
    const std::string_view base = name.substr(0, index_at);
    // SDKs send an empty list as its bare name.
    if (index_at == std::string_view::npos || get(base).empty()) accepted.emplace(base);
    if (index_at == std::string_view::npos) continue;
    const std::string_view suffix = name.substr(index_at + kIndex.size());
    for (std::size_t n = list(base, suffix).size(); n > 0; --n)
      accepted.insert(member_name(base, n, suffix));
  }
  for (const auto& [name, value] : values_) {
    if (!accepted.contains(name))
      return invalid(fmt::format("{} does not support the parameter {}", get("Action"), name));
  }
  return {};
}

const std::string* Parameters::find(std::string_view name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? nullptr : &found->second;
}

std::string Parameters::get(std::string_view name, std::string_view fallback) const {
  const std::string* value = find(name);
  return value == nullptr ? std::string{fallback} : *value;
}

Result<std::string> Parameters::require(std::string_view name) const {
  std::string value = get(name);
  if (value.empty()) return invalid(fmt::format("the parameter {} is required", name));
  return value;
}

Result<std::uint32_t> Parameters::number(std::string_view name, std::uint32_t fallback,
                                         Range range) const {
  const std::string* text = find(name);
  if (text == nullptr) return fallback;
  const auto value = parse_integer<std::uint32_t>(*text);
  if (!value || *value < range.min || *value > range.max)
    return invalid(fmt::format("{} must be a number from {} to {}", name, range.min, range.max));
  return *value;
}

std::vector<std::string> Parameters::list(std::string_view name, std::string_view suffix) const {
  std::vector<std::string> values;
  while (const std::string* value = find(member_name(name, values.size() + 1, suffix)))
    values.push_back(*value);
  return values;
}

Result<access::NamedTexts> Parameters::tags() const {
  const std::vector<std::string> keys = list("Tags", ".Key");
  const std::vector<std::string> texts = list("Tags", ".Value");
  if (keys.size() != texts.size()) return invalid("each tag needs a Key and a Value");
  if (keys.size() > 50) return invalid("a request can have at most 50 tags");
  access::NamedTexts found;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (access::find_named(found, keys[i]) != nullptr)
      return invalid("the tag key " + keys[i] + " is repeated; keys are case-insensitive");
    access::set_named(found, keys[i], texts[i]);
  }
  PREDA_CHECK(access::check_tags(found));
  return found;
}

}  // namespace predastore::iam
