#pragma once

#include <vector>

#include "access/bucket/bucket_access.h"
#include "admin/api/access.h"

namespace predastore::admin {

// The writes that give a bucket these settings; none if it has them. They are ordered so that no
// intermediate state is more permissive than both the old and the new one. Pure.
Result<std::vector<meta::BucketDocumentChange>> plan_bucket_access(
    const access::AccessState& state, const meta::BucketWithDocuments& stored,
    const api::BucketSettings& settings);

// Whether the bucket's policy or ACL grants anything to everyone, and no block overrides that.
bool is_bucket_public(const access::AccessState& state, const access::BucketAccess& bucket);

}  // namespace predastore::admin
