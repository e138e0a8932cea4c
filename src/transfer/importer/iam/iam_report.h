#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "copy/policy/policy_translation.h"

namespace predastore::importer {

enum class IamOutcome : std::uint8_t {
  created,
  unchanged,  // an earlier import created it
  omitted,    // a policy without any effect on S3
  conflict,   // something else has its name here
  skipped,
};

// The result for one entry of the export. It contains no secret.
struct IamItem {
  std::string kind{};  // policy, group, user, access-key, service-account, mapping or file
  std::string name{};
  std::string local_name{};  // if it differs
  IamOutcome outcome = IamOutcome::created;
  std::string reason{};  // of a conflict or skipped entry
  std::vector<copy::PolicyChange> changes{};
  std::string document{};      // the translated policy
  bool is_incomplete = false;  // a statement about S3 had no equivalent, or an expiry is unknown
};

struct IamReport {
  std::vector<IamItem> items{};
  std::vector<std::string> notes{};
};

struct IamImportOptions {
  std::string root_user{};  // MinIO's, if its service accounts must be imported
  bool is_dry_run = false;
  std::vector<std::string> restored{};  // users and keys to import although they were removed
  // This cluster takes MinIO's place, so root's keys and the administrators keep their permissions.
  bool is_conversion = false;
  bool has_built_in_console_admin = false;  // the drives store no policy of that name
};

}  // namespace predastore::importer
