#pragma once

#include "importer/copy/order_scope.h"

// Executes one task of an order. References outlive the tasks. Errors of the source are marked
// (as_source_error); all others are this cluster's.
namespace predastore::importer {

// Nothing is visible before the whole version is stored and verified.
Task<Result<TaskResult>> copy_version(OrderScope& scope, const VersionTask& task);
Task<Result<TaskResult>> mark_version(OrderScope& scope, const VersionTask& task);
Task<Result<TaskResult>> remove_version(OrderScope& scope, const VersionTask& task);
Task<Result<TaskResult>> check_version(OrderScope& scope, const VersionTask& task);

}  // namespace predastore::importer
