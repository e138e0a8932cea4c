#include "replication/rules/rule_access.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "access/bucket/decide.h"

namespace predastore::replication {
namespace {

namespace policy = access::policy;

// The condition keys whose values differ between the objects of a bucket.
constexpr auto kObjectKeys =
    std::to_array<std::string_view>({"s3:existingobjecttag", "s3:versionid", "s3:object-lock"});

bool has_object_variable(const policy::Pattern& pattern) {
  return std::ranges::any_of(kObjectKeys, [&](auto key) { return pattern.uses_key(key); });
}

bool tests_object(const policy::Condition& condition) {
  return std::ranges::any_of(kObjectKeys,
                             [&](auto key) { return condition.key.starts_with(key); }) ||
         std::ranges::any_of(condition.patterns, has_object_variable);
}

bool names_resource_below(const policy::Statement& statement, std::string_view arn) {
  return std::ranges::any_of(statement.resources.values, [arn](const policy::Pattern& pattern) {
    return pattern.literal_prefix().starts_with(arn) ||
           (!pattern.is_literal() && arn.starts_with(pattern.literal_prefix()));
  });
}

// Replaces a policy with one that treats all objects below `arn` like the least accessible one.
void assume_worst_object(policy::PolicyPtr& original, std::string_view arn) {
  if (original == nullptr) return;
  policy::Policy strict = *original;
  std::erase_if(strict.statements, [arn](const policy::Statement& statement) {
    return !statement.is_deny &&
           (std::ranges::any_of(statement.conditions, tests_object) ||
            std::ranges::any_of(statement.resources.values, has_object_variable) ||
            (statement.resources.is_negated && names_resource_below(statement, arn)));
  });
  for (policy::Statement& statement : strict.statements) {
    if (!statement.is_deny) continue;
    std::erase_if(statement.conditions, tests_object);
    std::vector<policy::Pattern>& resources = statement.resources.values;
    if (statement.resources.is_negated)
      std::erase_if(resources, has_object_variable);
    else if (names_resource_below(statement, arn))
      resources = {policy::Pattern::glob("*")};
  }
  original = std::make_shared<const policy::Policy>(std::move(strict));
}

}  // namespace

bool may_access_all(const access::AccessState& state, access::Identity identity,
                    access::BucketAccess bucket, std::string_view action, const std::string& prefix,
                    const policy::Context& request) {
  // In a bucket that strips leading slashes, a Deny for "/key" also applies to "key".
  const std::string arn =
      "arn:aws:s3:::" + bucket.name + "/" + (bucket.strips_leading_slashes ? "" : prefix);
  for (policy::PolicyPtr* each : {&identity.boundary, &identity.key_policy, &bucket.bucket_policy})
    assume_worst_object(*each, arn);
  for (policy::PolicyPtr& each : identity.identity_policies) assume_worst_object(each, arn);
  for (policy::SessionPolicies& session : identity.session_policies) {
    for (policy::PolicyPtr& each : session) assume_worst_object(each, arn);
  }
  // Only a pattern with a final wildcard matches the shortest key and one longer than any key.
  const std::array keys{prefix.empty() ? "\x01" : prefix, prefix + std::string(1025, '\x02')};
  return std::ranges::all_of(keys, [&](const std::string& key) {
    return access::decide(state, identity, {action, bucket, key}, request).is_allowed();
  });
}

}  // namespace predastore::replication
