#pragma once

#include "admin/api/access.h"
#include "admin/route.h"

namespace predastore::admin {

// Decides one action with access::decide(), as the gateway does.
Task<Result<api::Explanation>> explain_access(const Call& call, api::Explain request);

}  // namespace predastore::admin
