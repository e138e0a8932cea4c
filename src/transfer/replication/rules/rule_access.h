#pragma once

#include <string>
#include <string_view>

#include "access/bucket/bucket_access.h"
#include "access/identity/identity.h"

// Replication copies objects without a caller, so the author of a rule must be able to read them.
namespace predastore::replication {

// Whether `identity` may perform `action` on every present and future object below a prefix. Any
// Deny that could match such an object counts, and only an Allow that matches all of them.
bool may_access_all(const access::AccessState& state, access::Identity identity,
                    access::BucketAccess bucket, std::string_view action, const std::string& prefix,
                    const access::policy::Context& request);

}  // namespace predastore::replication
