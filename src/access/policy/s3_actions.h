#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace predastore::access::policy {

// Whether an action, which may have wildcards, names any S3 action of AWS on a bucket or object,
// implemented here or not. A misspelled action in a Deny would otherwise protect nothing.
bool matches_s3_action(std::string_view action);
// Those actions, such as "s3:GetObject".
std::vector<std::string> s3_action_names();

}  // namespace predastore::access::policy
