#pragma once

#include <string>

#include "minio_admin/call.h"

namespace predastore::minio_admin {

// Also of a policy that does not exist.
std::string policy_arn(const Call& call, const std::string& name);
// Creates a built-in policy that the account has not stored yet, which needs iam:CreatePolicy:
// a caller who may attach only the account's own policies must not gain consoleAdmin.
Result<const Record*> get_or_create_policy(const Call& call, const std::string& name);

}  // namespace predastore::minio_admin
