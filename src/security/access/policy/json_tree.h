#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace predastore::access::policy {

struct Position {
  std::uint32_t line = 1;
  std::uint32_t column = 1;

  // InvalidArgument: "line 3, column 15: MESSAGE".
  Error error(std::string_view message) const;
};

// A JSON value with its position. Boost.JSON's own tree has no positions and hides duplicate names.
struct JsonNode {
  enum class Type : std::uint8_t { object, array, string, literal, null };

  Type type = Type::null;
  Position at{};
  std::string name{};  // of an object's member
  Position name_at{};
  std::string text{};  // of a string; a number or boolean as written
  std::vector<JsonNode> children{};

  const JsonNode* find(std::string_view member) const;
};

// Rejects invalid UTF-8, duplicate names and more than eight levels of nesting.
Result<JsonNode> parse_json_tree(std::string_view text);
// Without white space. Keeps numbers as they were written, because conditions can compare them as
// strings.
std::string json_text(const JsonNode& node);

}  // namespace predastore::access::policy
