#pragma once

#include "admin/api/imports.h"
#include "copy/control.h"
#include "features/options.h"
#include "features/registry.h"
#include "importer/control/import_control.h"

namespace predastore::features {

using ImportCall = admin::FeatureCall<copy::ControlContext>;
using ImportRoutes = std::span<const admin::FeatureRoute<copy::ControlContext>>;

ImportRoutes import_routes();
ImportRoutes import_iam_routes();
ImportRoutes import_source_routes();

copy::ControlContext import_context(const ImportCall& call);

// The node's own files and directories, which no import may read.
std::vector<std::string> private_paths(const Options& options);

// Omits the spec, which has the credentials.
api::BucketImport import_body(const importer::BucketImport& import);
copy::SourceSpec import_source_spec(const api::ImportSource& source);

// Examines at most one page of the source's listing, and less if the source is slow or there are
// many findings. A failure of the source is Io; see SourceLease.
Task<Result<api::ImportScanPage>> scan_source(copy::ControlContext context,
                                              api::ImportScanRequest request);
// The versions of a running import that the source denies now. A failure of the source is Io.
Task<Result<api::ImportDeletesPage>> list_deleted_versions(copy::ControlContext context,
                                                           std::string bucket,
                                                           api::ImportDeletesCursor after);

// The running imports, for `status` and the metrics.
FeatureHealth judge_imports(const importer::ImportOverview& overview, std::int64_t now_ms);
// Needs one small query if no bucket is being imported.
Task<Result<FeatureHealth>> check_imports(copy::ControlContext context, Instant deadline);

}  // namespace predastore::features
