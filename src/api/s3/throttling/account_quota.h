#pragma once

#include "access/bucket/account_usage.h"
#include "s3/call.h"

// Operations store data through these functions, which apply the quota of the bucket's account.
namespace predastore::s3 {

Task<Result<ObjectRecord>> put_within_quota(Call& call, object::PutRequest request);
Task<Result<meta::PartRecord>> put_within_quota(Call& call, object::PutPartRequest request);
// For an operation that stages its objects.
access::QuotaHold quota_hold_of(const Call& call);

}  // namespace predastore::s3
