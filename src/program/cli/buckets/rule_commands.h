#pragma once

#include "admin/api/bucket_rules.h"
#include "cli/command.h"

namespace predastore::cli {

// `bucket lifecycle` and `bucket replication`.
void add_bucket_rule_commands(Command& bucket);
// One table for each kind of rule that the bucket has.
void print_bucket_rules(const admin::api::BucketRules& rules);

}  // namespace predastore::cli
