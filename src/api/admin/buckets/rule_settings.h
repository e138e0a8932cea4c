#pragma once

#include "admin/api/bucket_rules.h"
#include "lifecycle/rules.h"
#include "model/version.h"
#include "replication/rules/rules.h"

// Converts between the settings of the admin API and a bucket's rules. Validation writes S3's
// document, and passes it to the parser of the S3 operation. Pure; errors are InvalidArgument.
namespace predastore::admin {

// Only the fields that are present change.
Result<void> edit_rule(lifecycle::Rule& rule, const api::LifecycleRule& settings);
Result<void> edit_rule(replication::Rule& rule, const api::ReplicationRule& settings);
// Appends a rule with the defaults of the admin API.
lifecycle::Rule& add_rule(lifecycle::Configuration& configuration, const std::string& id);
replication::Rule& add_rule(replication::Configuration& configuration, const std::string& id);
// Call it after the last edit. It also prepares the configuration for storage.
Result<void> validate_rules(lifecycle::Configuration& configuration);
Result<void> validate_rules(replication::Configuration& configuration);

api::LifecycleRule rule_settings(const lifecycle::Rule& rule);
api::ReplicationRule rule_settings(const replication::Rule& rule);

inline constexpr const char* kCorsDocument = "cors";
// Lets these origins download, upload and delete, if their requests are authorized.
api::CorsRule cors_rule_for(std::vector<std::string> origins);
Result<std::string> encode_cors_rules(const std::vector<api::CorsRule>& rules);  // empty for none
std::vector<api::CorsRule> decode_cors_rules(std::string_view document);

// Such as governance:30d, compliance:7y, or none.
Result<DefaultRetention> parse_default_retention(std::string_view text);
std::string default_retention_text(const DefaultRetention& retention);

}  // namespace predastore::admin
