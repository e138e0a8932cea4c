#pragma once

#include <string>

#include "access/identity/access_cache.h"
#include "importer/iam/iam_report.h"

namespace predastore::importer {

// Imports the ZIP archive of `mc admin cluster iam export` into the first account. It only creates
// records, and validates all of them first, so it can be repeated after any error. Errors:
// InvalidArgument for the archive, NoSpace, and those of the metadata.
Task<Result<IamReport>> import_iam(Environment env, access::AccessCache* identities,
                                   std::string archive, IamImportOptions options);

}  // namespace predastore::importer
