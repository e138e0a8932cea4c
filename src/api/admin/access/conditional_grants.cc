#include "admin/access/conditional_grants.h"

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

namespace predastore::admin {
namespace {

namespace policy = access::policy;

// Whether a probe has the value that a real request would have.
bool is_probed_key(std::string_view key) {
  return key == "aws:username" || key == "aws:userid" || key.starts_with("aws:principal") ||
         key == "s3:prefix" || key == "predastore:bucketversioning";
}

bool depends_on_request(const policy::Condition& condition) {
  const auto is_known = [](const policy::Pattern& each) {
    return std::ranges::all_of(each.required_keys(), is_probed_key);
  };
  return !is_probed_key(condition.key) || !std::ranges::all_of(condition.patterns, is_known);
}

}  // namespace

bool is_grant_by_attribute(const policy::Statement& statement) {
  if (statement.is_deny) return false;
  const policy::Policy alone{.statements = {statement}};
  const auto is_everyone = [](const policy::Principal& each) {
    return each.type == policy::Principal::Type::everyone;
  };
  return statement.principals.is_negated || alone.uses_key("aws:user") ||
         alone.uses_key("aws:principal") ||
         (std::ranges::any_of(statement.principals.values, is_everyone) && !alone.is_public());
}

access::BucketAccessPtr most_permissive(const access::BucketAccess& bucket) {
  const auto is_conditional = [](const policy::Statement& each) {
    return std::ranges::any_of(each.conditions, depends_on_request);
  };
  if (std::ranges::none_of(bucket.bucket_policy->statements, is_conditional)) return nullptr;
  policy::Policy relaxed = *bucket.bucket_policy;
  std::erase_if(relaxed.statements, [&](const policy::Statement& each) {
    return each.is_deny && is_conditional(each);
  });
  for (policy::Statement& statement : relaxed.statements) {
    if (is_grant_by_attribute(statement) || !policy::Policy{.statements = {statement}}.is_public())
      std::erase_if(statement.conditions, depends_on_request);
  }
  auto copy = std::make_shared<access::BucketAccess>(bucket);
  copy->bucket_policy = std::make_shared<const policy::Policy>(std::move(relaxed));
  return copy;
}

}  // namespace predastore::admin
