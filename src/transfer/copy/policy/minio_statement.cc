#include "copy/policy/minio_statement.h"

#include <fmt/format.h>

#include <span>
#include <utility>

#include "access/policy/json_tree.h"
#include "access/policy/pattern.h"

namespace predastore::copy {
namespace {

using access::policy::JsonNode;

constexpr std::size_t kMinioPolicyMaxBytes = std::size_t{256} << 10;
constexpr std::size_t kMinioPolicyValueMaxBytes = 2048;
constexpr std::size_t kMinioConditionNameMaxBytes = 256;
constexpr std::size_t kMinioConditionsMax = 100;  // of a statement

// A single value stands for a list of one, and null for an empty list.
std::span<const JsonNode> policy_list(const JsonNode& node) {
  if (node.type == JsonNode::Type::array || node.type == JsonNode::Type::null) return node.children;
  return {&node, 1};
}

Result<std::vector<std::string>> policy_strings(const JsonNode& node) {
  std::vector<std::string> values;
  for (const JsonNode& value : policy_list(node)) {
    if (value.type != JsonNode::Type::string && value.type != JsonNode::Type::literal)
      return value.at.error("expected a string or a list of strings");
    if (value.text.size() > kMinioPolicyValueMaxBytes)
      return value.at.error(fmt::format("a value exceeds {} bytes", kMinioPolicyValueMaxBytes));
    values.push_back(value.text);
  }
  return values;
}

Result<std::span<const JsonNode>> policy_members(const JsonNode& node) {
  if (node.type != JsonNode::Type::object && node.type != JsonNode::Type::null)
    return node.at.error("expected a JSON object");
  return std::span<const JsonNode>{node.children};
}

Error unknown_policy_field(const JsonNode& member) {
  return member.name_at.error(fmt::format("unknown field {:?}", member.name));
}

// Action, Resource, or the "Not" form of either.
Result<void> read_policy_element(const JsonNode& node, std::vector<std::string>& values,
                                 bool& is_negated) {
  PREDA_TRY(auto found, policy_strings(node));
  if (found.empty()) return {};
  if (!values.empty()) return node.name_at.error(node.name + " contradicts an earlier field");
  values = std::move(found);
  is_negated = node.name.starts_with("Not");
  return {};
}

Result<void> read_policy_conditions(const JsonNode& node, MinioStatement& statement) {
  PREDA_TRY(const auto blocks, policy_members(node));
  for (const JsonNode& block : blocks) {
    PREDA_TRY(const auto keys, policy_members(block));
    for (const JsonNode& key : keys) {
      if (block.name.size() + key.name.size() > kMinioConditionNameMaxBytes)
        return key.name_at.error(fmt::format("a condition's operator and key exceed {} bytes",
                                             kMinioConditionNameMaxBytes));
      if (statement.conditions.size() == kMinioConditionsMax)
        return key.name_at.error(
            fmt::format("a statement has more than {} conditions", kMinioConditionsMax));
      PREDA_TRY(auto values, policy_strings(key));
      statement.conditions.push_back({block.name, key.name, std::move(values)});
    }
  }
  return {};
}

Result<MinioStatement> read_minio_statement(const JsonNode& node) {
  MinioStatement statement;
  PREDA_TRY(const auto members, policy_members(node));
  for (const JsonNode& member : members) {
    if (member.name == "Sid") {
      statement.sid = member.text;
    } else if (member.name == "Principal") {
      const JsonNode* names = member.type == JsonNode::Type::object ? member.find("AWS") : &member;
      if (names == nullptr) return member.at.error("expected the field AWS");
      PREDA_TRY(statement.principals, policy_strings(*names));
    } else if (member.name == "Action" || member.name == "NotAction") {
      PREDA_CHECK(read_policy_element(member, statement.actions, statement.is_not_action));
    } else if (member.name == "Resource" || member.name == "NotResource") {
      PREDA_CHECK(read_policy_element(member, statement.resources, statement.is_not_resource));
    } else if (member.name == "Condition") {
      PREDA_CHECK(read_policy_conditions(member, statement));
    } else if (member.name != "Effect") {
      return unknown_policy_field(member);
    }
  }
  const JsonNode* effect = node.find("Effect");
  if (effect == nullptr || (effect->text != "Allow" && effect->text != "Deny"))
    return node.at.error("expected the Effect Allow or Deny");
  statement.is_deny = effect->text == "Deny";
  if (statement.actions.empty()) return node.at.error("missing required field Action");
  return statement;
}

}  // namespace

Result<std::vector<MinioStatement>> parse_minio_policy(std::string_view text) {
  if (text.size() > kMinioPolicyMaxBytes)
    return make_error(ErrorCode::NoSpace, fmt::format("the policy has {} bytes; the limit is {}",
                                                      text.size(), kMinioPolicyMaxBytes));
  PREDA_TRY(const JsonNode root, access::policy::parse_json_tree(text));
  PREDA_TRY(const auto members, policy_members(root));
  for (const JsonNode& member : members) {
    if (member.name != "Version" && member.name != "ID" && member.name != "Id" &&
        member.name != "Statement")
      return unknown_policy_field(member);
  }
  const JsonNode* list = root.find("Statement");
  if (list == nullptr) return root.at.error("missing required field Statement");
  std::vector<MinioStatement> statements;
  for (const JsonNode& node : policy_list(*list)) {
    PREDA_TRY(MinioStatement statement, read_minio_statement(node));
    statements.push_back(std::move(statement));
  }
  return statements;
}

bool matches_wildcards(std::string_view pattern, std::string_view text) {
  const access::policy::MapContext no_keys;
  access::policy::MatchState state{no_keys};
  return access::policy::Pattern::glob(pattern).matches(text, state);
}

}  // namespace predastore::copy
