#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "copy/control.h"
#include "importer/import_store.h"

// The operator's requests about imports that have started. Each of them can be repeated.
namespace predastore::importer {

enum class ImportJobState : std::uint8_t {
  idle,  // no bucket is being imported
  running,
  paused,
  stopped,  // the job was cancelled or has failed
};

struct ImportOverview {
  ImportJobState state = ImportJobState::idle;
  std::vector<BucketImport> imports{};
};
Task<Result<ImportOverview>> fetch_overview(copy::ControlContext context);
// NotFound, with advice, if the bucket has no running or ended import.
Task<Result<BucketImport>> require_import(copy::ControlContext context, std::string bucket);

// Conflict, with advice, if the import has ended.
Task<Result<BucketImport>> require_running_import(copy::ControlContext context, std::string bucket);

// Conflict if no bucket is being imported.
Task<Result<void>> pause_imports(copy::ControlContext context);
Task<Result<void>> resume_imports(copy::ControlContext context);
// Ends the back-off of imports whose source is idle.
Task<Result<void>> wake_imports(copy::ControlContext context);
// Resumes a paused job, and replaces one that has ended.
Task<Result<void>> run_import_job(copy::ControlContext context);
Task<Result<void>> run_import_job_unless_paused(copy::ControlContext context);

// Stores a FinishRequest with the options of `request`, unless an equal one is pending or the
// import has finished. Conflict if the job is not running, or the import was cancelled.
Task<Result<BucketImport>> request_finish(copy::ControlContext context, std::string bucket,
                                          FinishRequest request);
// 0 if no FinishRequest is pending.
std::uint64_t pending_finish_id(const BucketImport& import);

// Stores a RemovalRequest, unless an equal one is pending. Conflict if the job is not running, or
// the import is finishing.
Task<Result<BucketImport>> request_removal(copy::ControlContext context, std::string bucket,
                                           copy::Amount accepted);

// Opens the bucket as it is. Conflict if the import has finished.
Task<Result<BucketImport>> cancel_import(copy::ControlContext context, std::string bucket);

}  // namespace predastore::importer
