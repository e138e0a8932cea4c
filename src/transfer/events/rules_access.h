#pragma once

#include <string>
#include <string_view>

#include "access/bucket/bucket_access.h"
#include "access/decision.h"

namespace predastore::events {

// The resource of predastore:UseTarget, whichever ARN a rule uses. `account` owns the bucket.
std::string target_arn(std::string_view region, std::string_view account, std::string_view name);

// Whether the policies of `identity` let it send the bucket's events to a target, which need not
// exist. No bucket policy takes part, so identities of other accounts are always denied.
access::policy::Decision decide_target_use(const access::AccessState& state,
                                           const access::Identity& identity,
                                           const access::BucketAccess& bucket, std::string_view arn,
                                           const access::policy::Context& request);

}  // namespace predastore::events
