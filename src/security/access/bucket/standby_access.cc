#include "access/bucket/standby_access.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "access/policy/admin_actions.h"
#include "access/policy/parse.h"

namespace predastore::access {
namespace {

// Without a line, an explanation shows only the name.
policy::PolicyPtr built_in_denial(std::string name, const std::string& actions) {
  policy::Policy denial =
      *policy::parse_policy(
           R"({"Statement": {"Effect": "Deny", "Resource": "*", )" + actions + "}}",
           {.name = std::move(name)})
           .value();
  denial.statements.front().line = 0;
  return std::make_shared<const policy::Policy>(std::move(denial));
}

const policy::PolicyPtr& mirrored_denial() {
  static const policy::PolicyPtr kDenial = built_in_denial(
      "the standby: until its promotion, identities of the source can only read standby buckets",
      R"("NotAction": ["s3:Get*", "s3:List*", "predastore:ListChanges", "sts:*"])");
  return kDenial;
}

const policy::PolicyPtr& withheld_denial() {
  static const policy::PolicyPtr kDenial = built_in_denial(
      "the standby: the bucket's grants may not match its objects yet", R"("Action": "*")");
  return kDenial;
}

policy::Decision denied_by(const policy::PolicyPtr& denial) {
  return {policy::Decision::Reason::explicit_deny, denial.get(), denial->statements.data()};
}

}  // namespace

bool names_standby_action(const policy::Policy& policy) {
  const std::string action = policy::fold_case(policy::kStandbyAction);
  const auto is_named = [&action](const policy::Pattern& pattern) {
    return pattern.is_literal() && pattern.literal_prefix() == action;
  };
  return std::ranges::any_of(policy.statements, [&](const policy::Statement& statement) {
    return !statement.is_deny && !statement.actions.is_negated &&
           std::ranges::any_of(statement.actions.values, is_named);
  });
}

void restrict_mirrored(Identity& identity) {
  if (!std::exchange(identity.is_mirrored, true))
    identity.identity_policies.push_back(mirrored_denial());
}

std::optional<policy::Decision> decide_for_standby(const AccessState& state,
                                                   const Identity& identity,
                                                   const BucketAction& request,
                                                   const policy::Context& context) {
  if (identity.is_mirrored && !request.bucket.is_standby && !request.bucket.name.empty())
    return denied_by(mirrored_denial());
  const bool is_standby_action = request.action == policy::kStandbyAction;
  if (!identity.is_standby_key) {
    if (!is_standby_action) return std::nullopt;
    static const policy::PolicyPtr kDenial = built_in_denial(
        "the cluster: use a key from `predastore key create --standby`", R"("Action": "*")");
    return denied_by(kDenial);
  }
  if (!is_standby_action && !request.action.starts_with("s3:Get") &&
      !request.action.starts_with("s3:List"))
    return std::nullopt;
  // Only the key's policy counts, so that no bucket policy can stop the copy.
  const std::string arn = request.resource();
  Resource resource{
      .arn = arn, .account = request.bucket.account(state), .owner = identity.account.id};
  const policy::Decision own = decide(identity, request.action, resource, context);
  if (own.reason == policy::Decision::Reason::explicit_deny) return own;
  resource.arn = "*";
  return decide(identity, policy::kStandbyAction, resource, context);
}

std::optional<policy::Decision> withhold_read(const AccessState& state, const Identity& identity,
                                              const BucketAction& request) {
  if (!request.bucket.is_withheld) return std::nullopt;
  const bool is_operator = identity.type == Identity::Type::root && !identity.is_mirrored &&
                           identity.account.id == state.first_account().id;
  const bool reveals_objects = request.action.starts_with("s3:GetObject") ||
                               request.action.starts_with("s3:ListBucket") ||
                               request.action == "predastore:ListChanges";
  if (is_operator || !reveals_objects) return std::nullopt;
  return denied_by(withheld_denial());
}

bool is_withheld_read(const policy::Decision& decision) {
  return decision.policy == withheld_denial().get();
}

}  // namespace predastore::access
