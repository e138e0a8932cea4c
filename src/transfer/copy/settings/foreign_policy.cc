#include "copy/settings/foreign_policy.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "access/policy/json_tree.h"
#include "access/policy/parse.h"
#include "access/policy/s3_actions.h"
#include "base/reason.h"

namespace predastore::copy {
namespace {

// A policy that AWS accepts has at most 20 KiB, but may be returned with more white space.
constexpr std::size_t kForeignPolicyMaxBytes = std::size_t{256} << 10;
// Every cluster has this account unless it is configured otherwise, so the id identifies nobody.
constexpr std::string_view kPlaceholderAccount = "000000000000";

// Prefixes of condition keys whose values exist only at the source.
constexpr auto kSourceBoundKeys =
    std::to_array<std::string_view>({"aws:principalaccount", "aws:principalarn",
                                     "aws:principalorg",     "aws:principaltag/",
                                     "aws:principalservice", "aws:userid",
                                     "aws:username",         "aws:sourceaccount",
                                     "aws:sourcearn",        "aws:sourceidentity",
                                     "aws:sourceorg",        "aws:sourceowner",
                                     "aws:sourcevpc",        "aws:vpc",
                                     "aws:calledvia",        "aws:resource",
                                     "s3:resourceaccount",   "s3:accesspoint",
                                     "s3:dataaccesspoint",   "s3:buckettag/"});

// A single value stands for a list of one.
boost::json::array as_json_list(const boost::json::value& value) {
  if (value.is_array()) return value.get_array();
  boost::json::array list;
  list.push_back(value);
  return list;
}

std::string_view json_string_or_empty(const boost::json::value* value) {
  if (value == nullptr || !value->is_string()) return {};
  return {value->get_string().data(), value->get_string().size()};
}

// The result has a Statement that is a list of objects.
Result<boost::json::object> parse_foreign_policy(std::string_view text) {
  if (text.size() > kForeignPolicyMaxBytes)
    return make_error(ErrorCode::NoSpace, "the policy is too large");
  // Boost.JSON would hide duplicate names.
  PREDA_CHECK(access::policy::parse_json_tree(text));
  boost::system::error_code error;
  boost::json::value root = boost::json::parse({text.data(), text.size()}, error);
  if (error || !root.is_object() || !root.get_object().contains("Statement"))
    return make_error(ErrorCode::InvalidArgument, "the policy has no statements");
  boost::json::value& statements = root.get_object()["Statement"];
  statements = as_json_list(statements);
  if (!std::ranges::all_of(statements.get_array(), &boost::json::value::is_object))
    return make_error(ErrorCode::InvalidArgument, "a statement of the policy is not an object");
  return std::move(root.get_object());
}

void sort_json_string_lists(boost::json::value& value) {
  if (value.is_object()) {
    for (auto& member : value.get_object()) sort_json_string_lists(member.value());
  }
  if (!value.is_array()) return;
  boost::json::array& list = value.get_array();
  for (boost::json::value& element : list) sort_json_string_lists(element);
  if (!std::ranges::all_of(list, &boost::json::value::is_string)) return;
  std::sort(list.begin(), list.end(), [](const auto& left, const auto& right) {
    return json_string_or_empty(&left) < json_string_or_empty(&right);
  });
}

bool is_allow_statement(const boost::json::object& statement) {
  return json_string_or_empty(statement.if_contains("Effect")) == "Allow";
}

// The account and the rest of "ACCOUNT" or "arn:PARTITION:SERVICE::ACCOUNT:REST".
std::pair<std::string_view, std::string_view> split_principal_arn(std::string_view name) {
  const std::size_t start = name.find("::");
  if (start == std::string_view::npos) return {name, "root"};
  name.remove_prefix(start + 2);
  const std::size_t colon = std::min(name.find(':'), name.size());
  return {name.substr(0, colon), name.substr(std::min(colon + 1, name.size()))};
}

class ForeignPolicyTranslator {
 public:
  ForeignPolicyTranslator(const BucketRename& bucket, const access::AccessState& identities,
                          boost::json::object policy)
      : bucket_(bucket), identities_(identities), policy_(std::move(policy)) {}

  PolicyTranslation translate(std::string_view text) && {
    const boost::json::array statements = policy_["Statement"].get_array();
    for (const boost::json::value& statement : statements) {
      ++number_;
      translate_statement(statement.get_object());
    }
    if (kept_ == statements && text.size() <= access::policy::kDocumentMaxBytes) {
      result_.document = text;
    } else if (!kept_.empty()) {
      policy_["Statement"] = std::move(kept_);
      result_.document = boost::json::serialize(policy_);
    }
    return std::move(result_);
  }

 private:
  void translate_statement(boost::json::object statement) {
    is_deny_ = !is_allow_statement(statement);
    if (!translate_actions(statement) || !check_conditions(statement)) return;
    translate_resources(statement);
    if (translate_principals(statement)) keep(std::move(statement));
  }

  // Actions that do not exist here need neither an Allow nor a Deny. False if none remains.
  bool translate_actions(boost::json::object& statement) {
    const char* member = statement.contains("NotAction") ? "NotAction" : "Action";
    if (!statement.contains(member)) return true;
    const boost::json::array actions = as_json_list(statement[member]);
    boost::json::array known;
    for (const boost::json::value& action : actions) {
      const std::string_view name = json_string_or_empty(&action);
      if (access::policy::matches_s3_action(access::policy::fold_case(name)))
        known.push_back(action);
      else
        report(fmt::format("removed the action {:?}, which does not exist here", name), false);
    }
    if (known.size() == actions.size()) return true;
    if (!known.empty()) {
      statement[member] = std::move(known);
      return true;
    }
    if (statement.erase("NotAction") == 0) return false;
    statement["Action"] = "s3:*";
    return true;
  }

  // False if the statement is dropped.
  bool check_conditions(const boost::json::object& statement) {
    const std::optional<std::string> key = find_source_bound_key(statement);
    if (!key) return true;
    if (is_deny_)
      report(
          fmt::format("the condition on {:?} describes the source, so this Deny may apply to "
                      "other requests here. Review it",
                      *key));
    else
      report(fmt::format("dropped, because the condition on {:?} describes the source", *key));
    return is_deny_;
  }

  std::optional<std::string> find_source_bound_key(const boost::json::object& statement) const {
    const boost::json::value* conditions = statement.if_contains("Condition");
    if (conditions == nullptr || !conditions->is_object()) return std::nullopt;
    const auto is_anonymous = [](const boost::json::value& value) {
      return json_string_or_empty(&value) == "anonymous";
    };
    for (const auto& block : conditions->get_object()) {
      if (!block.value().is_object()) continue;
      for (const auto& condition : block.value().get_object()) {
        std::string name{condition.key()};
        const std::string key = access::policy::fold_case(name);
        if (key == "s3:x-amz-copy-source" && bucket_.source != bucket_.local) return name;
        const auto is_prefix = [&key](std::string_view each) { return key.starts_with(each); };
        if (std::ranges::any_of(kSourceBoundKeys, is_prefix) &&
            !std::ranges::all_of(as_json_list(condition.value()), is_anonymous))
          return name;
      }
    }
    return std::nullopt;
  }

  // A wildcard in the name of a renamed bucket could match other objects than before. Such a
  // resource becomes invalid, so that keep() drops or widens the statement.
  void translate_resources(boost::json::object& statement) const {
    const char* member = statement.contains("NotResource") ? "NotResource" : "Resource";
    if (!statement.contains(member)) return;
    const boost::json::array resources = as_json_list(statement[member]);
    boost::json::array renamed;
    for (const boost::json::value& resource : resources) {
      constexpr std::string_view kService = ":s3:::";
      std::string arn{json_string_or_empty(&resource)};
      if (const std::size_t at = arn.find(kService); at != std::string::npos) {
        const std::string path = arn.substr(at + kService.size());
        const std::string name = path.substr(0, path.find('/'));
        if (name == bucket_.source)
          arn = "arn:aws:s3:::" + bucket_.local + path.substr(name.size());
        else if (name != "*" && bucket_.source != bucket_.local)
          arn = path;
      }
      renamed.emplace_back(arn);
    }
    if (renamed != resources) statement[member] = std::move(renamed);
  }

  // False if no principal remains.
  bool translate_principals(boost::json::object& statement) {
    const bool is_negated = statement.contains("NotPrincipal");
    boost::json::value* principals =
        statement.if_contains(is_negated ? "NotPrincipal" : "Principal");
    if (principals == nullptr || !principals->is_object()) return true;
    const bool denies_named = is_deny_ && !is_negated;
    boost::json::object kept;
    boost::json::array denied_names;
    for (const auto& group : principals->get_object()) {
      const boost::json::array names = as_json_list(group.value());
      boost::json::array local;
      for (const boost::json::value& each : names) {
        const std::string_view name = json_string_or_empty(&each);
        if (is_local_principal(std::string{group.key()}, name, denies_named))
          local.push_back(each);
        else if (denies_named)
          deny_foreign_principal(name, denied_names);
        else
          report(fmt::format("removed the principal {:?}, which belongs to the source", name));
      }
      if (local.size() == names.size())
        kept[group.key()] = group.value();
      else if (!local.empty())
        kept[group.key()] = std::move(local);
    }
    const bool has_principals = !kept.empty();
    *principals = std::move(kept);
    if (!denied_names.empty()) keep_deny_by_name(statement, std::move(denied_names));
    if (has_principals || !is_negated) return has_principals;
    statement.erase("NotPrincipal");
    statement["Principal"] = "*";
    return true;
  }

  // An account with the source's id was created for that purpose, and so were its users.
  bool is_local_principal(const std::string& group, std::string_view name, bool is_denied) const {
    if (group != "AWS") return false;
    if (name == "*") return true;
    const auto [account, rest] = split_principal_arn(name);
    if (account == kPlaceholderAccount && !is_denied) return false;
    if (rest == "root") return identities_.find_account(account) != nullptr;
    return identities_.principal_id(name).has_value();
  }

  // The operator may create the user or role later, in any account.
  void deny_foreign_principal(std::string_view name, boost::json::array& patterns) {
    const std::string_view rest = split_principal_arn(name).second;
    if (rest.starts_with("user/") || rest.starts_with("role/")) {
      patterns.emplace_back(fmt::format("arn:aws:iam::*:{}", rest));
      report(fmt::format("the Deny applies to {:?} of every account", rest), false);
    } else {
      report(
          fmt::format("removed the principal {:?}, which does not exist here, from a Deny. "
                      "Deny the identities that replace it",
                      name));
    }
  }

  void keep_deny_by_name(boost::json::object statement, boost::json::array patterns) {
    statement["Principal"] = "*";
    boost::json::value& conditions = statement["Condition"];
    if (!conditions.is_object()) conditions.emplace_object();
    boost::json::value& block = conditions.get_object()["ArnLike"];
    if (!block.is_object()) block.emplace_object();
    block.get_object()["aws:PrincipalArn"] = std::move(patterns);
    keep(std::move(statement));
  }

  // Drops an Allow that is invalid here. Widens a Deny step by step until it is valid.
  void keep(boost::json::object statement) {
    const Result<void> checked = check(statement);
    if (checked) {
      kept_.push_back(std::move(statement));
      return;
    }
    const std::string& reason = checked.error().detail;
    if (!is_deny_) return report("dropped, because it is not valid here: " + reason);
    result_.has_untranslated_deny = true;
    report("widened, because this Deny is not valid here: " + reason);
    statement.erase("Condition");
    if (!check(statement)) {
      statement.erase("NotResource");
      statement["Resource"] = "*";
    }
    if (!check(statement))
      statement = {{"Effect", "Deny"}, {"Principal", "*"}, {"Action", "s3:*"}, {"Resource", "*"}};
    kept_.push_back(std::move(statement));
  }

  Result<void> check(const boost::json::object& statement) const {
    boost::json::object alone;
    if (const boost::json::value* version = policy_.if_contains("Version"))
      alone["Version"] = *version;
    alone["Statement"] = statement;
    const auto parsed = access::policy::parse_policy(
        boost::json::serialize(alone), {access::policy::PolicyKind::bucket, {}, bucket_.local});
    if (parsed) return {};
    // The position in this text would mean nothing to the operator.
    return make_error(parsed.error().code, std::string{split_cause(parsed.error()).second});
  }

  void report(std::string_view detail, bool is_loss = true) {
    result_.changes.push_back({fmt::format("statement {}: {}", number_, detail), is_loss});
  }

  const BucketRename& bucket_;
  const access::AccessState& identities_;
  boost::json::object policy_;
  boost::json::array kept_;
  PolicyTranslation result_;
  std::size_t number_ = 0;
  bool is_deny_ = false;
};

}  // namespace

Result<PolicyTranslation> translate_foreign_policy(std::string_view text,
                                                   const BucketRename& bucket,
                                                   const access::AccessState& identities) {
  PREDA_TRY(boost::json::object policy, parse_foreign_policy(text));
  return ForeignPolicyTranslator{bucket, identities, std::move(policy)}.translate(text);
}

Result<std::string> sort_policy_lists(std::string_view text) {
  PREDA_TRY(boost::json::object policy, parse_foreign_policy(text));
  sort_json_string_lists(policy["Statement"]);
  return boost::json::serialize(policy);
}

std::string policy_without_allows(std::string_view text) {
  Result<boost::json::object> policy = parse_foreign_policy(text);
  if (!policy) return {};
  boost::json::array denials;
  for (const boost::json::value& statement : (*policy)["Statement"].get_array()) {
    if (!is_allow_statement(statement.get_object())) denials.push_back(statement);
  }
  if (denials.empty()) return {};
  (*policy)["Statement"] = std::move(denials);
  return boost::json::serialize(*policy);
}

}  // namespace predastore::copy
