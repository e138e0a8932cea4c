#include "access/policy/parse.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <initializer_list>
#include <set>
#include <span>
#include <utility>

#include "access/policy/json_tree.h"
#include "access/policy/s3_actions.h"

namespace predastore::access::policy {
namespace {

using Nodes = std::span<const JsonNode>;

Error invalid(const JsonNode& node, std::string_view what, std::string_view advice) {
  return node.at.error(fmt::format("invalid {} {:?}: {}", what, node.text, advice));
}

Result<void> expect_object(const JsonNode& node) {
  if (node.type != JsonNode::Type::object) return node.at.error("expected a JSON object");
  return {};
}

Result<void> expect_members(const JsonNode& node, std::initializer_list<std::string_view> known) {
  PREDA_CHECK(expect_object(node));
  for (const JsonNode& member : node.children) {
    if (std::ranges::count(known, member.name) == 0)
      return member.name_at.error(fmt::format("unknown field {:?}; expected one of {}", member.name,
                                              fmt::join(known, ", ")));
  }
  return {};
}

// A single value stands for a list of one.
Result<Nodes> list_of(const JsonNode& node) {
  if (node.type != JsonNode::Type::array) return Nodes{&node, 1};
  if (node.children.empty()) return node.at.error("the list must not be empty");
  return Nodes{node.children};
}

Result<Nodes> scalars_of(const JsonNode& node) {
  PREDA_TRY(const Nodes values, list_of(node));
  for (const JsonNode& value : values) {
    if (value.type != JsonNode::Type::string && value.type != JsonNode::Type::literal)
      return value.at.error("expected a string or a list of strings");
  }
  return values;
}

// The member NAME or NotNAME, which is either required or prohibited.
Result<const JsonNode*> element_of(const JsonNode& statement, const std::string& name,
                                   bool is_required) {
  const JsonNode* plain = statement.find(name);
  const JsonNode* negated = statement.find("Not" + name);
  if (plain != nullptr && negated != nullptr)
    return negated->name_at.error(fmt::format("specify either {0} or Not{0}", name));
  const JsonNode* found = plain != nullptr ? plain : negated;
  if (found == nullptr && is_required) return statement.at.error("missing required field " + name);
  if (found != nullptr && !is_required)
    return found->name_at.error(found->name + " is not allowed in this type of policy");
  return found;
}

bool is_account_id(std::string_view text) {
  return text.size() == 12 && text.find_first_not_of("0123456789") == std::string_view::npos;
}

bool is_action(std::string_view action) {
  constexpr std::string_view kService = "abcdefghijklmnopqrstuvwxyz0123456789-";
  constexpr std::string_view kName = "abcdefghijklmnopqrstuvwxyz0123456789*?";
  const std::size_t colon = action.find_first_not_of(kService);
  return action == "*" || (colon > 0 && colon < action.size() - 1 && action[colon] == ':' &&
                           action.find_first_not_of(kName, colon + 1) == std::string_view::npos);
}

bool is_in_bucket(std::string_view resource, std::string_view bucket) {
  constexpr std::string_view kPrefix = "arn:aws:s3:::";
  if (!resource.starts_with(kPrefix)) return resource == "*";
  resource.remove_prefix(kPrefix.size());
  const MapContext no_keys;
  MatchState state{no_keys};
  return Pattern::glob(resource.substr(0, resource.find('/'))).matches(bucket, state);
}

class StatementParser {
 public:
  StatementParser(const ParseOptions& options, bool has_variables)
      : options_(options), has_variables_(has_variables) {}

  Result<Statement> parse(const JsonNode& node) {
    PREDA_CHECK(expect_members(node, {"Sid", "Effect", "Principal", "NotPrincipal", "Action",
                                      "NotAction", "Resource", "NotResource", "Condition"}));
    statement_.line = node.at.line;
    if (const JsonNode* sid = node.find("Sid")) {
      const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
      if (sid->type != JsonNode::Type::string || std::ranges::any_of(sid->text, is_control))
        return invalid(*sid, "Sid", "expected a string without control characters");
      statement_.sid = sid->text;
    }
    PREDA_TRY(const JsonNode* effect, element_of(node, "Effect", true));
    statement_.is_deny = effect->text == "Deny";
    if (!statement_.is_deny && effect->text != "Allow")
      return invalid(*effect, "effect", "expected Allow or Deny");
    PREDA_CHECK(parse_principals(node));
    PREDA_CHECK(parse_actions(node));
    PREDA_CHECK(parse_resources(node));
    PREDA_CHECK(parse_conditions(node));
    return std::move(statement_);
  }

 private:
  Result<void> parse_principals(const JsonNode& parent) {
    PREDA_TRY(const JsonNode* node,
              element_of(parent, "Principal", options_.kind != PolicyKind::identity));
    if (node == nullptr) return {};
    Element<Principal>& principals = statement_.principals;
    principals.is_negated = node->name == "NotPrincipal";
    if (principals.is_negated && (!statement_.is_deny || options_.kind == PolicyKind::trust))
      return node->name_at.error("NotPrincipal requires a Deny statement of a bucket policy");
    if (node->text == "*") {
      principals.values.emplace_back();
      return {};
    }
    PREDA_CHECK(expect_members(*node, {"AWS", "CanonicalUser", "Federated", "Service"}));
    if (node->children.empty()) return node->at.error("expected at least one principal");
    for (const JsonNode& group : node->children) {
      PREDA_TRY(const Nodes values, scalars_of(group));
      for (const JsonNode& value : values) {
        PREDA_TRY(Principal principal, parse_principal(group.name, value));
        principals.values.push_back(std::move(principal));
      }
    }
    return {};
  }

  Result<Principal> parse_principal(std::string_view group, const JsonNode& node) const {
    const std::string& name = node.text;
    if (group == "AWS" && name == "*") return Principal{};
    if (name.empty() || name.find_first_of("*?") != std::string::npos)
      return invalid(node, "principal", "expected a name without wildcards");
    if (group == "CanonicalUser") return Principal{Principal::Type::canonical_user, name};
    if (group == "Federated") return Principal{Principal::Type::federated, name};
    if (group == "Service") return Principal{Principal::Type::service, name};
    if (is_account_id(name)) return Principal{Principal::Type::account, name};

    constexpr std::size_t kAccountOffset = std::string_view{"arn:aws:iam::"}.size();
    const std::string account = name.substr(std::min(kAccountOffset, name.size()), 12);
    const std::string iam = "arn:aws:iam::" + account;
    if (is_account_id(account)) {
      if (name == iam + ":root") return Principal{Principal::Type::account, account};
      if (name.starts_with("arn:aws:sts::" + account + ":assumed-role/"))
        return Principal{Principal::Type::arn, name};
      if (name.starts_with(iam + ":user/") || name.starts_with(iam + ":role/")) {
        if (!options_.bind_principal) return Principal{Principal::Type::arn, name};
        if (auto id = options_.bind_principal(name))
          return Principal{Principal::Type::unique_id, std::move(*id)};
        return invalid(node, "principal", "the user or role does not exist");
      }
    }
    if (name.starts_with("AIDA") || name.starts_with("AROA"))
      return invalid(node, "principal",
                     "a policy shows this id after its user or role was deleted. Remove it, or "
                     "replace it with an ARN");
    return invalid(node, "principal", "expected an account id or the ARN of a user or role");
  }

  Result<void> parse_actions(const JsonNode& parent) {
    PREDA_TRY(const JsonNode* node, element_of(parent, "Action", true));
    statement_.actions.is_negated = node->name == "NotAction";
    PREDA_TRY(const Nodes values, scalars_of(*node));
    for (const JsonNode& value : values) {
      const std::string action = fold_case(value.text);
      if (!is_action(action)) return invalid(value, "action", "expected SERVICE:NAME");
      if (options_.kind == PolicyKind::trust && !action.starts_with("sts:"))
        return invalid(value, "action", "a trust policy accepts only sts: actions");
      if (!options_.bucket.empty() && !matches_s3_action(action))
        return invalid(value, "action", "S3 has no such action");
      statement_.actions.values.push_back(Pattern::glob(action));
    }
    return {};
  }

  Result<void> parse_resources(const JsonNode& parent) {
    PREDA_TRY(const JsonNode* node,
              element_of(parent, "Resource", options_.kind != PolicyKind::trust));
    if (node == nullptr) return {};
    statement_.resources.is_negated = node->name == "NotResource";
    PREDA_TRY(const Nodes values, scalars_of(*node));
    for (const JsonNode& value : values) {
      const std::string& text = value.text;
      const bool is_arn =
          text.starts_with("arn:") && (std::ranges::count(text, ':') >= 5 || text.ends_with('*'));
      if (text != "*" && !is_arn) return invalid(value, "resource", "expected an ARN or *");
      if (!options_.bucket.empty() && !is_in_bucket(text, options_.bucket))
        return invalid(value, "resource",
                       fmt::format("expected arn:aws:s3:::{} or its objects", options_.bucket));
      auto pattern = Pattern::parse(text, {.has_variables = has_variables_});
      if (!pattern) return invalid(value, "resource", pattern.error().detail);
      statement_.resources.values.push_back(std::move(*pattern));
    }
    return {};
  }

  Result<void> parse_conditions(const JsonNode& parent) {
    const JsonNode* node = parent.find("Condition");
    if (node == nullptr) return {};
    PREDA_CHECK(expect_object(*node));
    for (const JsonNode& block : node->children) {
      const auto op = Operator::parse(block.name);
      if (!op)
        return block.name_at.error(fmt::format("unknown condition operator {:?}", block.name));
      PREDA_CHECK(expect_object(block));
      for (const JsonNode& key : block.children) {
        if (key.name.find(':') == std::string::npos)
          return key.name_at.error(
              fmt::format("invalid condition key {:?}: expected SERVICE:NAME", key.name));
        Condition condition{*op, fold_case(key.name)};
        PREDA_TRY(const Nodes values, scalars_of(key));
        for (const JsonNode& value : values) {
          const auto added = condition.add_value(value.text, has_variables_);
          if (!added) return invalid(value, "condition value", added.error().detail);
        }
        statement_.conditions.push_back(std::move(condition));
      }
    }
    return {};
  }

  const ParseOptions& options_;
  bool has_variables_;
  Statement statement_;
};

}  // namespace

Result<PolicyPtr> parse_policy(std::string_view text, const ParseOptions& options) {
  if (text.size() > kDocumentMaxBytes)
    return make_error(ErrorCode::NoSpace, fmt::format("the policy has {} bytes; the limit is {}",
                                                      text.size(), kDocumentMaxBytes));
  PREDA_TRY(const JsonNode root, parse_json_tree(text));
  PREDA_CHECK(expect_members(root, {"Version", "Id", "Statement"}));
  const JsonNode* version = root.find("Version");
  const bool has_variables = version != nullptr && version->text == "2012-10-17";
  if (version != nullptr && !has_variables && version->text != "2008-10-17")
    return invalid(*version, "version", "expected 2012-10-17");
  PREDA_TRY(const JsonNode* statements, element_of(root, "Statement", true));
  PREDA_TRY(const Nodes nodes, list_of(*statements));

  Policy policy{options.kind, options.name};
  std::set<std::string> sids;
  for (const JsonNode& node : nodes) {
    PREDA_TRY(Statement statement, StatementParser(options, has_variables).parse(node));
    if (options.kind != PolicyKind::bucket && !statement.sid.empty() &&
        !sids.insert(statement.sid).second)
      return invalid(*node.find("Sid"), "Sid", "an earlier statement has the same one");
    policy.statements.push_back(std::move(statement));
  }
  return std::make_shared<const Policy>(std::move(policy));
}

}  // namespace predastore::access::policy
