#pragma once

#include <string>

#include "access/identity/access_cache.h"
#include "copy/control.h"
#include "importer/iam/iam_export.h"
#include "importer/iam/iam_report.h"

namespace predastore::importer {

// Imports the ZIP archive of `mc admin cluster iam export` into the first account. It only creates
// records, and validates all of them first, so it can be repeated after any error. Errors:
// InvalidArgument for the archive, NoSpace, and those of the metadata.
Task<Result<IamReport>> import_iam(Environment env, access::AccessCache* identities,
                                   std::string archive, IamImportOptions options);
// The same from MinIO's drives. A failure to read them is Io.
Task<Result<IamReport>> import_iam(copy::ControlContext context, access::AccessCache* identities,
                                   copy::DirectorySpec directories, IamImportOptions options);

// What import_iam() would report in a cluster with these identities.
Result<IamReport> preview_iam_import(const IamExport& source, const IamImportOptions& options,
                                     access::AccessStatePtr state, Random& random);

}  // namespace predastore::importer
