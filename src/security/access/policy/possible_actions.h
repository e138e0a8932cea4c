#pragma once

#include <string_view>

#include "access/policy/evaluate.h"

namespace predastore::access::policy {

// False if the caller's own policies deny `action` regardless of resource and condition keys
// are. This rejects a request before costly work reveals its resource. True grants nothing.
bool can_be_allowed(const Caller& caller, const Policies& policies, std::string_view action);

}  // namespace predastore::access::policy
