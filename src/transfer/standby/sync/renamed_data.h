#pragma once

#include <memory>

#include "copy/versions/version_tasks.h"

// Copies a renamed object from its old name in this cluster. References outlive the tasks.
namespace predastore::standby {

// The live or retained object under SyncRequest::renamed_from with the ETag and size of the task.
// Null if it cannot be opened.
Task<std::unique_ptr<object::ObjectReader>> open_renamed(copy::OrderScope& scope,
                                                         const copy::VersionTask& task);

// Verifies the data like the source's. After a failure, the caller copies from the source.
// The caller was admitted, unless the version is copied in parts.
Task<Result<void>> copy_renamed(copy::OrderScope& scope, const copy::VersionTask& task,
                                const copy::VersionDetails& details, object::ObjectReader& reader);

}  // namespace predastore::standby
