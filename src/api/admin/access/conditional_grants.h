#pragma once

#include "access/bucket/bucket_access.h"
#include "access/policy/policy.h"

// The statements of a bucket policy that can concern a key without naming its user.
namespace predastore::admin {

// Whether the statement allows every caller with certain attributes, such as a name or an address.
bool is_grant_by_attribute(const access::policy::Statement& statement);

// The bucket as if each condition on the request favored the caller. Public grants stay as they
// are. Null if no condition depends on the request. The bucket must have a policy.
access::BucketAccessPtr most_permissive(const access::BucketAccess& bucket);

}  // namespace predastore::admin
