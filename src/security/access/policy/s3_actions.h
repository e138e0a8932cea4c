#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace predastore::access::policy {

// Whether an action, which may have wildcards, names any S3 action of AWS on a bucket or object,
// implemented here or not. A misspelled action in a Deny would otherwise protect nothing.
bool matches_s3_action(std::string_view action);
// Those actions, such as "s3:GetObject". They include the two that read a change feed.
std::vector<std::string> s3_action_names();
// For one of those names: whether its resource is an object, and not a bucket.
bool applies_to_objects(std::string_view action);

}  // namespace predastore::access::policy
