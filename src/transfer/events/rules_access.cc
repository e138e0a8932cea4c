#include "events/rules_access.h"

#include <fmt/format.h>

#include "access/policy/admin_actions.h"

namespace predastore::events {

std::string target_arn(std::string_view region, std::string_view account, std::string_view name) {
  return fmt::format("arn:aws:sqs:{}:{}:{}", region, account, name);
}

access::policy::Decision decide_target_use(const access::AccessState& state,
                                           const access::Identity& identity,
                                           const access::BucketAccess& bucket, std::string_view arn,
                                           const access::policy::Context& request) {
  using access::policy::Decision;
  const std::string& account = bucket.account(state);
  const Decision decision =
      access::decide(identity, access::policy::kUseTargetAction, {arn, account}, request);
  if (!state.options().has_minio_profile || decision.is_allowed() ||
      decision.reason == Decision::Reason::explicit_deny ||
      decision.reason == Decision::Reason::too_complex)
    return decision;
  // MinIO's policies cannot name the action. There, permission to set rules covers every target.
  const std::string bucket_arn = "arn:aws:s3:::" + bucket.name;
  return access::decide(identity, "s3:PutBucketNotification", {bucket_arn, account}, request);
}

}  // namespace predastore::events
