#pragma once

#include <vector>

#include "access/bucket/bucket_access.h"
#include "admin/access/differences.h"

namespace predastore::admin {

// The writes that give a bucket these settings; none if it has them. They are ordered so that no
// intermediate state is more permissive than both the old and the new one. Pure.
Result<std::vector<meta::BucketDocumentChange>> plan_bucket_access(
    const access::AccessState& state, const meta::BucketWithDocuments& stored,
    const api::BucketSettings& settings);

// The differences that `writes` of plan_bucket_access() remove, and those that they leave.
Differences compare_bucket_access(const meta::BucketWithDocuments& stored,
                                  const std::vector<meta::BucketDocumentChange>& writes,
                                  const api::BucketSettings& settings);

inline constexpr const char* kWholeBucket = "*";  // as a public folder
Result<void> check_public_folders(const std::vector<std::string>& folders);
// The folders of the statement that plan_bucket_access() maintains, even if it is blocked.
std::vector<std::string> public_folders_of(const std::string& policy_text);
// Whether a statement other than that one is public.
bool has_other_public_grant(const std::string& policy_text);

// Whether the bucket's policy or ACL grants anything to everyone, and no block overrides that.
bool is_bucket_public(const access::AccessState& state, const access::BucketAccess& bucket);

}  // namespace predastore::admin
