#pragma once

#include <cstdint>
#include <optional>

#include "copy/orders/order_scope.h"

namespace predastore::importer {

// Stores a delete marker with the id, time and position of a version that a standby skips.
// Otherwise the version before it would be current, and readable without s3:GetObjectVersion.
// It replaces what is stored under that id. `marker_ms` is the time of a marker that has the id.
// False if the bucket is unversioned, or the source no longer lists the version.
Task<Result<bool>> store_placeholder(OrderScope& scope, VersionTask task,
                                     std::optional<std::int64_t> marker_ms);

}  // namespace predastore::importer
