#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "access/identity/transaction.h"
#include "access/rules/lists.h"

// MinIO ignores a claimed policy that does not exist. Here, a policy can also be missing because an
// import has skipped it, and ignoring that one could drop a Deny.
namespace predastore::access {

// Every imported entity has this tag, with its name in MinIO. It distinguishes the entity from a
// local one of the same name.
inline constexpr std::string_view kMinioNameTag = "minio-name";

// Call it before the import creates its first record.
Result<void> record_skipped_policies(Transaction& transaction,
                                     const std::vector<std::string>& names);
// By their names in MinIO. Some may have been created since.
const Strings& skipped_policies(const AccessState& state);
// False if an import may have skipped further policies.
bool knows_skipped_policies(const AccessState& state);

}  // namespace predastore::access
