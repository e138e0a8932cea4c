#include "access/policy/condition.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include "access/policy/date.h"
#include "base/text.h"

namespace predastore::access::policy {
namespace {

using Type = Operator::Type;
using Order = Operator::Order;
constexpr bool kNegated = true;
constexpr bool kPlain = false;

constexpr auto kOperators = std::to_array<std::pair<std::string_view, Operator>>({
    {"StringEquals", {Type::string}},
    {"StringNotEquals", {Type::string, kNegated}},
    {"StringEqualsIgnoreCase", {Type::string_ignoring_case}},
    {"StringNotEqualsIgnoreCase", {Type::string_ignoring_case, kNegated}},
    {"StringLike", {Type::glob}},
    {"StringNotLike", {Type::glob, kNegated}},
    {"NumericEquals", {Type::number}},
    {"NumericNotEquals", {Type::number, kNegated}},
    {"NumericLessThan", {Type::number, kPlain, Order::less}},
    {"NumericLessThanEquals", {Type::number, kPlain, Order::less_or_equal}},
    {"NumericGreaterThan", {Type::number, kPlain, Order::greater}},
    {"NumericGreaterThanEquals", {Type::number, kPlain, Order::greater_or_equal}},
    {"DateEquals", {Type::date}},
    {"DateNotEquals", {Type::date, kNegated}},
    {"DateLessThan", {Type::date, kPlain, Order::less}},
    {"DateLessThanEquals", {Type::date, kPlain, Order::less_or_equal}},
    {"DateGreaterThan", {Type::date, kPlain, Order::greater}},
    {"DateGreaterThanEquals", {Type::date, kPlain, Order::greater_or_equal}},
    {"Bool", {Type::boolean}},
    {"BinaryEquals", {Type::binary}},
    {"IpAddress", {Type::ip}},
    {"NotIpAddress", {Type::ip, kNegated}},
    {"ArnEquals", {Type::arn}},
    {"ArnLike", {Type::arn}},
    {"ArnNotEquals", {Type::arn, kNegated}},
    {"ArnNotLike", {Type::arn, kNegated}},
    {"Null", {Type::null}},
});

std::optional<double> parse_ordered(Type type, std::string_view text) {
  if (type == Type::date) {
    if (const auto seconds = parse_iso_date(text)) return seconds;
  }
  double number = 0;
  const char* end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, number);
  if (parsed.ec != std::errc{} || parsed.ptr != end || !std::isfinite(number)) return std::nullopt;
  return number;
}

bool is_in_order(double value, Order order, double bound) {
  switch (order) {
    case Order::equal: return std::is_eq(value <=> bound);
    case Order::less: return value < bound;
    case Order::less_or_equal: return value <= bound;
    case Order::greater: return value > bound;
    case Order::greater_or_equal: return value >= bound;
  }
  return false;
}

// Whether one value of the request matches any value of the condition, before negation.
bool matches_value(const Condition& condition, std::string_view value, MatchState& state) {
  const Type type = condition.op.type;
  if (!state.spend(value.size() + condition.patterns.size() + condition.numbers.size() +
                   condition.ranges.size()))
    return false;
  if (type == Type::number || type == Type::date) {
    const auto number = parse_ordered(type, value);
    return number && std::ranges::any_of(condition.numbers, [&](double bound) {
             return is_in_order(*number, condition.op.order, bound);
           });
  }
  if (type == Type::ip) {
    const auto address = IpRange::parse(value.substr(0, value.find('%')));  // without a zone id
    return address && std::ranges::any_of(condition.ranges, [&](const IpRange& range) {
             return range.contains(*address);
           });
  }
  return std::ranges::any_of(condition.patterns, [&](const Pattern& pattern) {
    if (type == Type::arn) return pattern.matches_arn(value, state);
    if (type == Type::string_ignoring_case || type == Type::boolean || type == Type::null)
      return pattern.matches_ignoring_case(value, state);
    return pattern.matches(value, state);
  });
}

Error expected_value(std::string_view kind) {
  return make_error(ErrorCode::InvalidArgument, std::string{"expected "}.append(kind));
}

// A request has the name of its master key, whereas policies for AWS have an ARN.
constexpr std::string_view kKmsKeyIdKey = "s3:x-amz-server-side-encryption-aws-kms-key-id";

std::string_view kms_key_name(std::string_view value) {
  constexpr std::string_view kResource = ":key/";
  if (!value.starts_with("arn:aws:kms:")) return value;
  const std::size_t at = value.find(kResource);
  if (at != std::string_view::npos) return value.substr(at + kResource.size());
  return value.ends_with('*') && value.find(":alias") == std::string_view::npos ? "*" : value;
}

}  // namespace

std::vector<std::string> operator_names() {
  std::vector<std::string> names;
  for (const auto& entry : kOperators) names.emplace_back(entry.first);
  return names;
}

std::optional<Operator> Operator::parse(std::string_view name) {
  constexpr std::string_view kIfExists = "IfExists";
  Set qualifier = Set::none;
  if (name.starts_with("ForAnyValue:")) qualifier = Set::any_value;
  if (name.starts_with("ForAllValues:")) qualifier = Set::all_values;
  if (qualifier != Set::none) name.remove_prefix(name.find(':') + 1);
  const bool has_suffix = name.ends_with(kIfExists);
  if (has_suffix) name.remove_suffix(kIfExists.size());
  for (auto [known, op] : kOperators) {
    if (known != name || (op.type == Type::null && has_suffix)) continue;
    op.set = qualifier;
    op.if_exists = has_suffix;
    return op;
  }
  return std::nullopt;
}

Result<void> Condition::add_value(std::string_view text, bool has_variables) {
  if (op.type == Type::number || op.type == Type::date) {
    const auto number = parse_ordered(op.type, text);
    if (!number) return expected_value(op.type == Type::date ? "an ISO 8601 date" : "a number");
    numbers.push_back(*number);
    return {};
  }
  if (op.type == Type::ip) {
    const auto range = IpRange::parse(text);
    if (!range) return expected_value("an IP address or a CIDR range");
    ranges.push_back(*range);
    return {};
  }
  if (op.type == Type::binary && !from_base64(text)) return expected_value("base64");
  if (key == kKmsKeyIdKey) {
    text = kms_key_name(text);
    if (op.type == Type::arn) op.type = Type::glob;
  }
  const Pattern::Syntax syntax{op.type == Type::glob || op.type == Type::arn,
                               has_variables && op.type != Type::null};
  PREDA_TRY(Pattern pattern, Pattern::parse(text, syntax));
  if ((op.type == Type::boolean || op.type == Type::null) && pattern.is_literal() &&
      fold_case(text) != "true" && fold_case(text) != "false")
    return expected_value("true or false");
  patterns.push_back(std::move(pattern));
  return {};
}

bool Condition::holds(MatchState& state) const {
  const Context::Values values = state.find(key);
  if (op.type == Type::null) return matches_value(*this, values.empty() ? "true" : "false", state);
  if (values.empty() && op.if_exists) return true;
  const auto satisfies = [&](const std::string& value) {
    return matches_value(*this, value, state) != op.is_negated;
  };
  // An absent key satisfies ForAllValues and a plain negated operator, and nothing else.
  const bool needs_all =
      op.set == Operator::Set::all_values || (op.set == Operator::Set::none && op.is_negated);
  return needs_all ? std::ranges::all_of(values, satisfies)
                   : std::ranges::any_of(values, satisfies);
}

}  // namespace predastore::access::policy
