#pragma once

#include "admin/api/imports.h"
#include "features/registry.h"
#include "importer/control/context.h"
#include "importer/import_store.h"

namespace predastore::features {

using ImportCall = admin::FeatureCall<importer::ControlContext>;
using ImportRoutes = std::span<const admin::FeatureRoute<importer::ControlContext>>;

ImportRoutes import_routes();
ImportRoutes import_iam_routes();
ImportRoutes import_source_routes();

importer::ControlContext import_context(const ImportCall& call);

// Omits the spec, which has the credentials.
api::BucketImport import_body(const importer::BucketImport& import);
api::ImportDifference import_difference_body(const std::string& bucket,
                                             const importer::Difference& difference);

}  // namespace predastore::features
