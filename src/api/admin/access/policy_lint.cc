#include "admin/access/policy_lint.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <tuple>

#include "access/policy/denials.h"
#include "access/policy/json_tree.h"
#include "access/policy/parse.h"
#include "access/policy/s3_actions.h"
#include "base/reason.h"
#include "base/text.h"

namespace predastore::admin {
namespace {

using access::policy::JsonNode;
using access::policy::Pattern;
using Words = std::vector<std::string>;

constexpr std::size_t kFindingsMax = 50;

bool starts_with_any(std::string_view text, std::initializer_list<std::string_view> prefixes) {
  return std::ranges::any_of(prefixes,
                             [&](std::string_view prefix) { return text.starts_with(prefix); });
}

bool is_unknown_s3_action(const Pattern& action) {
  const std::string_view name = action.literal_prefix();
  return action.is_literal() && name.starts_with("s3:") &&
         !access::policy::matches_s3_action(name) && name != "s3:getaccountpublicaccessblock" &&
         name != "s3:putaccountpublicaccessblock";
}

bool matches_only_objects(const Pattern& resource) {
  return resource.literal_prefix().find('/') != std::string_view::npos;
}

bool matches_no_object(const Pattern& resource) {
  return resource.is_literal() && !matches_only_objects(resource);
}

// The closest word, if it is close enough to be what the author meant.
std::optional<std::string> closest_word(std::string_view text, const Words& words) {
  constexpr std::size_t kWordBytesMax = 80;
  if (text.size() > kWordBytesMax) return std::nullopt;
  const std::string folded = access::policy::fold_case(text);
  std::optional<std::string> best;
  std::size_t limit = text.size() < 6 ? 2 : 4;
  for (const std::string& word : words) {
    const std::size_t distance = edit_distance(folded, access::policy::fold_case(word));
    if (distance >= limit) continue;
    limit = distance;
    best = word;
  }
  return best == text ? std::nullopt : best;
}

Words field_names_in(std::string_view parent) {
  if (parent.empty()) return {"Version", "Id", "Statement"};
  if (parent.ends_with("Principal")) return {"AWS", "CanonicalUser", "Federated", "Service"};
  if (parent == "Condition") return access::policy::operator_names();
  return {"Sid",       "Effect",   "Principal",   "NotPrincipal", "Action",
          "NotAction", "Resource", "NotResource", "Condition"};
}

std::optional<std::string> suggest_value(std::string_view field, const std::string& text,
                                         const Words& actions) {
  if (field == "Version") return "2012-10-17";
  if (field == "Effect") return closest_word(text, {"Allow", "Deny"});
  if (field.ends_with("Action")) return closest_word(text, actions);
  if (field.ends_with("Resource") && text.starts_with("s3://"))
    return "arn:aws:s3:::" + text.substr(5);
  if (field.ends_with("Resource") && text.find(':') == std::string::npos)
    return "arn:aws:s3:::" + text;
  return std::nullopt;
}

// For the name or string at the position of `finding`, below the member `field`.
std::optional<std::string> suggest_at(const JsonNode& node, std::string_view field,
                                      const api::PolicyFinding& finding, const Words& actions) {
  const auto is_here = [&](access::policy::Position at) {
    return at.line == finding.line && at.column == finding.column;
  };
  if (node.type == JsonNode::Type::string && is_here(node.at))
    return suggest_value(field, node.text, actions);
  const bool is_object = node.type == JsonNode::Type::object;
  for (const JsonNode& child : node.children) {
    if (is_object && is_here(child.name_at)) return closest_word(child.name, field_names_in(field));
    if (auto found = suggest_at(child, is_object ? child.name : field, finding, actions))
      return found;
  }
  return std::nullopt;
}

// Errors have the form "line L[, column C]: MESSAGE", except for the size limit.
api::PolicyFinding finding_of(const Error& error) {
  api::PolicyFinding finding{.severity = "error", .message = error.detail};
  if (reason_of(error) != Reason::policy_syntax) return finding;
  const auto [position, message] = split_cause(error);
  const char* end = position.data() + position.size();
  if (std::from_chars(argument_of(error).begin(), end, finding.line).ptr != end)
    std::from_chars(position.data() + position.rfind(' ') + 1, end, finding.column);
  finding.message = message;
  return finding;
}

std::span<const JsonNode> items_of(const JsonNode& node) {
  if (node.type == JsonNode::Type::array) return node.children;
  return {&node, 1};
}

// A valid policy can name any service, such as MinIO's "admin", but no request has its actions.
bool has_unknown_service(const Pattern& action) {
  const std::string_view name = action.literal_prefix();
  return name.find(':') != std::string_view::npos &&
         !starts_with_any(name, {"s3:", "iam:", "sts:", "predastore:"});
}

// Only the actions of S3 and of the admin API are known.
bool is_unknown_action(const Pattern& action, const Words& actions) {
  if (!starts_with_any(action.literal_prefix(), {"s3:", "predastore:"})) return false;
  const access::policy::MapContext no_keys;
  access::policy::MatchState state{no_keys};
  return std::ranges::none_of(actions, [&](const std::string& known) {
    return action.matches(access::policy::fold_case(known), state);
  });
}

// The compiled statements and actions are in the order of the document.
std::vector<api::PolicyFinding> find_warnings(const JsonNode& root,
                                              const access::policy::Policy& compiled,
                                              const Words& actions) {
  std::vector<api::PolicyFinding> findings;
  const std::span<const JsonNode> nodes = items_of(*root.find("Statement"));
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const access::policy::Statement& statement = compiled.statements[i];
    const auto texts =
        items_of(*nodes[i].find(statement.actions.is_negated ? "NotAction" : "Action"));
    for (std::size_t j = 0; j < texts.size() && findings.size() < kFindingsMax; ++j) {
      const Pattern& action = statement.actions.values[j];
      api::PolicyFinding finding{"warning", texts[j].at.line, texts[j].at.column};
      if (is_unknown_action(action, actions)) {
        finding.message = fmt::format("unknown action {:?} matches no request", texts[j].text);
        finding.suggestion = closest_word(texts[j].text, actions);
      } else if (has_unknown_service(action)) {
        finding.message = fmt::format(
            "action {:?} matches no request: the services are s3, iam, sts and, for cluster "
            "administration, predastore",
            texts[j].text);
      } else if (const auto warning = action_warning(statement, action)) {
        // The warning starts with the action in lower case.
        const std::size_t name_size = action.literal_prefix().size();
        finding.message = texts[j].text + warning->substr(name_size);
      }
      if (!finding.message.empty()) findings.push_back(std::move(finding));
    }
  }
  return findings;
}

Result<access::policy::ParseOptions> parse_options_of(const api::PolicyDraft& draft) {
  using access::policy::ParseOptions;
  using access::policy::PolicyKind;
  if (draft.kind.empty() || draft.kind == "identity") return ParseOptions{};
  if (draft.kind == "trust") return ParseOptions{.kind = PolicyKind::trust};
  if (draft.kind == "bucket")
    return ParseOptions{.kind = PolicyKind::bucket, .bucket = draft.bucket};
  return make_error(ErrorCode::InvalidArgument, "\"kind\" must be identity, bucket or trust");
}

}  // namespace

std::optional<std::string> action_warning(const access::policy::Statement& statement,
                                          const Pattern& action) {
  const std::string_view name = action.literal_prefix();
  if (is_unknown_s3_action(action))
    return fmt::format("unknown action {} matches no request", name);
  if (statement.actions.is_negated || statement.resources.is_negated) return std::nullopt;
  const auto& resources = statement.resources.values;
  if (starts_with_any(name, {"s3:getobject", "s3:putobject", "s3:deleteobject"}) &&
      std::ranges::all_of(resources, matches_no_object))
    return fmt::format("{} applies to objects. Add a resource such as arn:aws:s3:::BUCKET/*", name);
  if (starts_with_any(name, {"s3:listbucket", "s3:getbucket", "s3:putbucket", "s3:createbucket",
                             "s3:deletebucket"}) &&
      std::ranges::all_of(resources, matches_only_objects))
    return fmt::format("{} applies to buckets. Add a resource such as arn:aws:s3:::BUCKET", name);
  return std::nullopt;
}

Result<api::PolicyValidation> lint_policy(const api::PolicyDraft& draft,
                                          std::span<const std::string> admin_actions) {
  PREDA_TRY(const access::policy::ParseOptions options, parse_options_of(draft));
  const auto compiled = access::policy::parse_policy(draft.policy, options);
  api::PolicyValidation result{.valid = compiled.has_value()};
  if (!compiled) result.findings.push_back(finding_of(compiled.error()));
  if (draft.policy.size() > access::policy::kDocumentMaxBytes) return result;
  const Result<JsonNode> root = access::policy::parse_json_tree(draft.policy);
  if (!root) return result;

  Words actions = access::policy::s3_action_names();
  actions.insert(actions.end(),
                 {"s3:GetAccountPublicAccessBlock", "s3:PutAccountPublicAccessBlock"});
  actions.insert(actions.end(), admin_actions.begin(), admin_actions.end());
  if (compiled)
    result.findings = find_warnings(*root, **compiled, actions);
  else
    result.findings[0].suggestion = suggest_at(*root, "", result.findings[0], actions);
  if (auto problem =
          compiled ? access::policy::find_ineffective_denial(**compiled) : std::nullopt) {
    result.valid = false;
    result.findings.insert(result.findings.begin(),
                           finding_of(make_error(ErrorCode::InvalidArgument, *std::move(problem))));
  }
  return result;
}

}  // namespace predastore::admin
