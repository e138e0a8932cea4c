#pragma once

#include "admin/api/imports.h"
#include "admin/route.h"
#include "importer/control/context.h"
#include "importer/import_store.h"

namespace predastore::admin {

importer::ControlContext import_context(const Services& services);

// Omits the spec, which has the credentials.
api::BucketImport import_body(const importer::BucketImport& import);
api::ImportDifference import_difference_body(const std::string& bucket,
                                             const importer::Difference& difference);

}  // namespace predastore::admin
