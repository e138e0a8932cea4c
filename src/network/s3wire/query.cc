#include "s3wire/query.h"

#include <algorithm>
#include <cstdint>

#include "base/parse.h"

namespace predastore::s3 {
namespace {

std::optional<std::string> decode(std::string_view raw, bool plus_is_space) {
  std::string out;
  out.reserve(raw.size());
  for (std::size_t i = 0; i < raw.size(); ++i) {
    if (raw[i] == '+' && plus_is_space) {
      out.push_back(' ');
    } else if (raw[i] == '%') {
      if (raw.size() - i < 3) return std::nullopt;
      const auto byte = parse_integer<unsigned char>(raw.substr(i + 1, 2), 16);
      if (!byte) return std::nullopt;
      out.push_back(static_cast<char>(*byte));
      i += 2;
    } else {
      out.push_back(raw[i]);
    }
  }
  return out;
}

bool is_unreserved(char c) {
  return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' ||
         c == '_' || c == '.' || c == '~';
}

}  // namespace

std::optional<std::string> decode_path(std::string_view raw) { return decode(raw, false); }
std::optional<std::string> decode_query(std::string_view raw) { return decode(raw, true); }

std::string encode_uri(std::string_view bytes, bool keep_slash) {
  static constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string out;
  out.reserve(bytes.size());
  for (const char c : bytes) {
    if (is_unreserved(c) || (c == '/' && keep_slash)) {
      out.push_back(c);
      continue;
    }
    const auto byte = static_cast<unsigned char>(c);
    out.push_back('%');
    out.push_back(kDigits[byte >> 4]);
    out.push_back(kDigits[byte & 15]);
  }
  return out;
}

S3Result<Query> Query::parse(std::string_view raw, std::string_view repeatable) {
  Query query;
  while (!raw.empty()) {
    const std::string_view pair = take_until(raw, '&');
    if (pair.empty()) continue;
    const std::size_t equals = std::min(pair.find('='), pair.size());
    std::optional<std::string> name = decode_query(pair.substr(0, equals));
    std::optional<std::string> value = decode_query(pair.substr(std::min(equals + 1, pair.size())));
    if (!name || !value) return S3Code::InvalidURI;
    query.parameters_.push_back({std::move(*name), std::move(*value)});
  }
  if (query.parameters_.size() < 2) return query;
  std::vector<std::string_view> names;
  for (const Parameter& parameter : query.parameters_) {
    if (!list_contains(repeatable, ' ', parameter.name)) names.push_back(parameter.name);
  }
  std::ranges::sort(names);
  const auto twice = std::ranges::adjacent_find(names);
  if (twice != names.end())
    return invalid_argument("A query parameter occurs more than once.", *twice, "");
  return query;
}

const std::string* Query::find(std::string_view name) const {
  const auto at = std::ranges::find(parameters_, name, &Parameter::name);
  return at == parameters_.end() ? nullptr : &at->value;
}

void Query::remove_if_empty(std::string_view name) {
  std::erase_if(parameters_,
                [name](const Parameter& each) { return each.name == name && each.value.empty(); });
}

std::string Query::get(std::string_view name) const {
  const std::string* value = find(name);
  return value == nullptr ? std::string{} : *value;
}

}  // namespace predastore::s3
