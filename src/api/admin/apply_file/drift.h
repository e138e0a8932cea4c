#pragma once

#include "admin/access/apply.h"
#include "admin/api/apply_file.h"
#include "admin/apply_file/node_file.h"

namespace predastore::admin {

// The declared settings that `predastore apply` would restore, and the revoked secrets.
Task<Result<std::vector<api::FileDifference>>> compare_with_file(ApplyTarget target, NodeFile file,
                                                                 api::CompareApplyFile scope);

// For the operator whose request has led from `before` to `after`. Empty without a new difference.
std::string describe_new_differences(const std::vector<api::FileDifference>& before,
                                     std::vector<api::FileDifference> after);

}  // namespace predastore::admin
