#pragma once

#include <string>
#include <vector>

#include "access/identity/transaction.h"
#include "importer/iam/iam_export.h"
#include "importer/iam/iam_report.h"

namespace predastore::importer {

struct IamPlan {
  IamReport report{};
  std::vector<access::pb::AccessRecord> records{};  // new; each follows those that it refers to
};

// Creates the records in `trial`, which validates them. An entry is imported completely or not at
// all, and only if everything that it depends on is. `root_user` may be empty. Errors: NoSpace if
// the cluster cannot hold the result, InvalidArgument for `root_user`.
Result<IamPlan> plan_iam_import(const IamExport& source, const std::string& root_user,
                                access::Transaction& trial);

}  // namespace predastore::importer
