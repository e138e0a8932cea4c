#pragma once

#include "admin/api/access.h"
#include "admin/api/bucket_rules.h"
#include "cli/command.h"

namespace predastore::cli {

// `bucket lifecycle` and `bucket replication`.
void add_bucket_rule_commands(Command& bucket);
// Reports likely typing mistakes in the rules of an apply file.
void warn_about_declared_rules(const std::string& bucket,
                               const admin::api::BucketSettings& settings);
// Lines with the counts, and with notes on a rule that probably misses its purpose.
std::string preview_text(const std::string& rule_id, const admin::api::RulePreview& preview,
                         std::string_view indent = {});
bool may_delete_now(const admin::api::RulePreview& preview);
// One table for each kind of rule that the bucket has.
void print_bucket_rules(const admin::api::BucketRules& rules);

}  // namespace predastore::cli
