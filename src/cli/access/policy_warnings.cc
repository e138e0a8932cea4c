#include "cli/access/policy_warnings.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <string_view>

#include "access/policy/parse.h"
#include "access/policy/s3_actions.h"

namespace predastore::cli {
namespace {

using access::policy::Pattern;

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

}  // namespace

std::vector<std::string> policy_warnings(const access::policy::Policy& policy) {
  std::vector<std::string> warnings;
  for (const auto& statement : policy.statements) {
    for (const Pattern& action : statement.actions.values) {
      if (const auto warning = action_warning(statement, action))
        warnings.push_back(fmt::format("line {}: {}", statement.line, *warning));
    }
  }
  return warnings;
}

std::vector<std::string> manifest_warnings(const admin::api::Manifest& manifest) {
  std::vector<std::string> warnings;
  const auto check = [&](std::string_view section, const auto& entries) {
    for (const auto& [name, settings] : entries) {
      const std::optional<std::string>& document = settings.policy;
      const auto policy = access::policy::parse_policy(document.value_or(""), {});
      if (!policy) continue;  // the entry has no policy
      for (const std::string& warning : policy_warnings(**policy))
        warnings.push_back(fmt::format("policy of [{}.{}]: {}", section, name, warning));
    }
  };
  check("policies", manifest.policies);
  check("groups", manifest.groups);
  check("users", manifest.users);
  check("keys", manifest.keys);
  return warnings;
}

}  // namespace predastore::cli
