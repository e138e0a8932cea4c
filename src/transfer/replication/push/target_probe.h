#pragma once

#include <string>
#include <vector>

#include "env/environment.h"
#include "events/target.h"

namespace predastore::push {

// Copies small objects to a target of the type s3 as replication does, and deletes them. Adds to
// `warnings` what replicas would lack, and what the test has left behind. `bucket` is empty, or one
// of the target's buckets. `warnings` outlives the task.
Task<Result<void>> probe_target(Environment env, events::Target target, std::string bucket,
                                std::vector<std::string>* warnings);

}  // namespace predastore::push
