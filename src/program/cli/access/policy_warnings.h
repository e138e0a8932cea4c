#pragma once

#include <string>
#include <vector>

#include "access/policy/policy.h"
#include "admin/api/access.h"

// Finds actions that can match no request. As at AWS, an identity policy with such an action is
// valid, but its Allow grants nothing and its Deny protects nothing.
namespace predastore::cli {

// Each warning starts with "line N: ".
std::vector<std::string> policy_warnings(const access::policy::Policy& policy);
// For the identity policies of a manifest. Each warning names its entry.
std::vector<std::string> manifest_warnings(const admin::api::Manifest& manifest);

}  // namespace predastore::cli
