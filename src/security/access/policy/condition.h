#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/policy/ip_range.h"
#include "access/policy/pattern.h"

namespace predastore::access::policy {

// A condition operator, such as "ForAnyValue:StringNotLikeIfExists".
struct Operator {
  enum class Type : std::uint8_t {
    string,
    string_ignoring_case,
    glob,
    arn,
    binary,
    boolean,
    null,
    number,
    date,
    ip,
  };
  enum class Order : std::uint8_t { equal, less, less_or_equal, greater, greater_or_equal };
  enum class Set : std::uint8_t { none, any_value, all_values };

  Type type = Type::string;
  bool is_negated = false;
  Order order = Order::equal;
  Set set = Set::none;
  bool if_exists = false;

  static std::optional<Operator> parse(std::string_view name);
};

// Without qualifiers and suffixes.
std::vector<std::string> operator_names();

// One key under one operator. The operator's type selects the list that holds the values.
struct Condition {
  Operator op;
  std::string key;  // in lower case
  std::vector<Pattern> patterns{};
  std::vector<double> numbers{};  // dates as epoch seconds
  std::vector<IpRange> ranges{};

  // InvalidArgument if the text is not a value of the operator's type.
  Result<void> add_value(std::string_view text, bool has_variables);
  bool holds(MatchState& state) const;
};

}  // namespace predastore::access::policy
