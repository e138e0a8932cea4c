#pragma once

#include "access/identity/access_cache.h"
#include "iam/oidc/provider_keys.h"
#include "s3/query_protocol.h"

namespace predastore::iam {

// IAM and STS for the gateway of one loop. `cache` belongs to that loop. Both references must
// outlive the result.
s3::QueryService make_service(Environment env, access::AccessCache& cache,
                              oidc::ProviderKeys& provider_keys);

}  // namespace predastore::iam
