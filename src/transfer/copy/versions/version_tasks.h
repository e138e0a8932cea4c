#pragma once

#include "copy/orders/order_scope.h"

// Executes one task of an order. References outlive the tasks. Errors of the source are marked
// (as_source_error); all others are this cluster's.
namespace predastore::importer {

// Nothing is visible before the whole version is stored and verified. A caller that was admitted
// can pass the open GET of a version that is not copied in parts.
Task<Result<TaskResult>> copy_version(OrderScope& scope, const VersionTask& task,
                                      OpenedVersion* opened = nullptr);
Task<Result<TaskResult>> mark_version(OrderScope& scope, const VersionTask& task);
Task<Result<TaskResult>> remove_version(OrderScope& scope, const VersionTask& task);
Task<Result<TaskResult>> check_version(OrderScope& scope, const VersionTask& task);
// kGone if the source no longer has the expected object.
Task<Result<TaskResult>> sync_version(OrderScope& scope, const VersionTask& task);
Task<Result<TaskResult>> verify_version(OrderScope& scope, const VersionTask& task);

bool is_copied_in_parts(const SourceVersion& version);
// Returns the offset of the first byte that differs. `body` must not be empty.
Task<Result<std::optional<std::uint64_t>>> compare_bytes(OrderScope& scope, object::ObjectName name,
                                                         SourceBody& body);
// Returns whether the other metadata is equal.
Task<Result<bool>> update_tags_and_lock(OrderScope& scope, object::ObjectName name,
                                        VersionDetails details);

}  // namespace predastore::importer
