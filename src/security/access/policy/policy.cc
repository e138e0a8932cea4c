#include "access/policy/policy.h"

#include <algorithm>
#include <array>

namespace predastore::access::policy {
namespace {

// Keys that a caller cannot choose.
constexpr auto kIdentifyingKeys = std::to_array<std::string_view>(
    {"aws:principalaccount", "aws:principalarn", "aws:principalorgid", "aws:sourceaccount",
     "aws:sourcearn", "aws:sourceowner", "aws:sourcevpc", "aws:sourcevpce", "aws:userid",
     "s3:dataaccesspointaccount", "s3:dataaccesspointarn"});

// Everything up to the account of an ARN, or the role of "ROLE_ID:*", must be spelled out.
bool is_fixed(const Pattern& pattern, std::string_view key) {
  if (fold_case(pattern.literal_prefix()) == "anonymous") return false;
  return pattern.is_literal() ||
         std::ranges::count(pattern.literal_prefix(), ':') >= (key == "aws:userid" ? 1 : 5);
}

bool restricts_callers(const Condition& condition) {
  const Operator& op = condition.op;
  if (op.is_negated || op.if_exists || op.set == Operator::Set::all_values ||
      op.type == Operator::Type::null)
    return false;
  if (op.type == Operator::Type::ip)
    return condition.key == "aws:sourceip" &&
           std::ranges::all_of(condition.ranges, [](const IpRange& range) {
             return range.prefix_bits >= (range.is_ipv4 ? 8U : 32U);
           });
  return std::ranges::count(kIdentifyingKeys, condition.key) > 0 && !condition.patterns.empty() &&
         std::ranges::all_of(condition.patterns,
                             [&](const Pattern& each) { return is_fixed(each, condition.key); });
}

}  // namespace

bool Policy::uses_key(std::string_view prefix) const {
  const auto has_variable = [&](const Pattern& pattern) { return pattern.uses_key(prefix); };
  for (const Statement& statement : statements) {
    if (std::ranges::any_of(statement.resources.values, has_variable)) return true;
    for (const Condition& condition : statement.conditions) {
      if (condition.key.starts_with(prefix) ||
          std::ranges::any_of(condition.patterns, has_variable))
        return true;
    }
  }
  return false;
}

bool Policy::is_public() const {
  const auto is_open = [](const Principal& principal) {
    return principal.type == Principal::Type::everyone ||
           principal.type == Principal::Type::authenticated;
  };
  return std::ranges::any_of(statements, [&](const Statement& statement) {
    return !statement.is_deny && std::ranges::any_of(statement.principals.values, is_open) &&
           std::ranges::none_of(statement.conditions, restricts_callers);
  });
}

}  // namespace predastore::access::policy
