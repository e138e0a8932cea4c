#pragma once

#include "admin/api/access.h"
#include "features/features.h"

namespace predastore::features {

// Stores the targets of MinIO's variables without contacting them. It returns only errors that a
// retry can resolve, and logs the others, so that they cannot prevent a start.
Task<Result<void>> store_minio_targets(Environment env, meta::SettingsService* meta,
                                       access::AccessStatePtr state,
                                       const node::StartupOptions* startup);

}  // namespace predastore::features
