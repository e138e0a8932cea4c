#pragma once

#include <string_view>

namespace predastore::access::policy {

// Whether an action, which may have wildcards, names any S3 action of AWS on a bucket or object,
// implemented here or not. A misspelled action in a Deny would otherwise protect nothing.
bool matches_s3_action(std::string_view action);

}  // namespace predastore::access::policy
