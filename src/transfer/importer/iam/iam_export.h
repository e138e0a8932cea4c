#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "crypto/secret.h"
#include "importer/iam/zip_archive.h"

namespace predastore::importer {

struct ExportedUser {
  crypto::Secret secret{};
  bool is_enabled = true;
};

struct ExportedGroup {
  std::set<std::string> members{};
  bool is_enabled = true;
};

struct ExportedServiceAccount {
  crypto::Secret secret{};
  bool is_enabled = true;
  std::string parent{};
  bool has_external_parent = false;  // of LDAP or OpenID Connect
  std::set<std::string> groups{};    // of the parent, when the account was created
  std::string policy{};              // empty: it inherits the parent's permissions
  std::string description{};
  std::int64_t expires_ms = 0;  // 0: never
  bool is_expiry_known = true;
};

using PolicyMappings = std::map<std::string, std::set<std::string>>;  // the policies of each name

// The result of `mc admin cluster iam export`. The name of a user or service account is also its
// access key id.
struct IamExport {
  std::map<std::string, std::string> policies{};  // documents by name
  std::map<std::string, ExportedUser> users{};
  std::map<std::string, ExportedGroup> groups{};
  std::map<std::string, ExportedServiceAccount> service_accounts{};
  PolicyMappings user_policies{};
  PolicyMappings group_policies{};
  PolicyMappings sts_user_policies{};
  std::vector<std::string> unknown_files{};  // that are not empty
};

// InvalidArgument if a file is missing or malformed. Errors contain no secret.
Result<IamExport> parse_iam_export(const ArchiveFiles& files);

}  // namespace predastore::importer
