#pragma once

#include "admin/access/apply.h"

namespace predastore::admin {

// The resources of the target's account that the manifest does not name, by kind. Leaves out root
// keys, disabled keys and rules, people and generated users.
Task<Result<std::vector<api::UndeclaredResources>>> find_undeclared(const ApplyTarget& target,
                                                                    const api::Manifest& manifest);

}  // namespace predastore::admin
