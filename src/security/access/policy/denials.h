#pragma once

#include <functional>
#include <optional>
#include <string>

#include "access/policy/policy.h"

// Finds Deny statements that can match no request. Such a statement protects nothing, although its
// author relies on it.
namespace predastore::access::policy {

// Whether the account of a principal exists.
using PrincipalCheck = std::function<bool(const Principal&)>;

// "line L: ..." for the first such statement. In a bucket policy, as at AWS, each action must apply
// to a resource. Statements for other AWS services are ignored, because policies are shared with
// AWS.
std::optional<std::string> find_ineffective_denial(const Policy& policy,
                                                   const PrincipalCheck& exists = {});

}  // namespace predastore::access::policy
