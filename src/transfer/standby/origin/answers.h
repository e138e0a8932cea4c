#pragma once

#include <map>
#include <string>

#include "meta/client/client.h"
#include "meta/setting.h"

namespace predastore::s3::origin {

using Parameters = std::map<std::string, std::string>;

// Cluster::chain, separated by commas.
inline constexpr meta::Setting<std::string> kChain{"standby/mirror/chain"};

// Names in Settings::values. Bucket documents have their own names.
inline constexpr const char* kRecordValue = ":record";  // a pb::Bucket with only its settings
inline constexpr const char* kAccountBlockValue = ":accountPublicAccessBlock";

// The JSON response to the query of an authorized standby. InvalidArgument for a malformed query,
// and Unauthorized for secrets unless `is_secure`.
Task<Result<std::string>> answer(meta::Client* meta, Parameters query, bool is_secure,
                                 Instant deadline);

}  // namespace predastore::s3::origin
