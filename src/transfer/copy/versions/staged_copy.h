#pragma once

#include <vector>

#include "copy/orders/order_scope.h"

namespace predastore::importer {

// Copies a version part by part into an upload, and then commits it. The upload's id derives from
// the version, so a later attempt on any node continues with the parts that are missing.
Task<Result<void>> copy_in_parts(OrderScope& scope, const VersionTask& task);
// The same with one GET for all parts, which outlasts a replacement of the version at the source.
Task<Result<void>> stream_in_parts(OrderScope& scope, const VersionTask& task);

// Parts for a version whose own are unknown or too large: `count` of them if they fit, so that
// their number agrees with the ETag. 0: any number.
std::vector<SourcePart> divide_into_parts(std::uint64_t size_bytes, std::uint32_t count);

}  // namespace predastore::importer
