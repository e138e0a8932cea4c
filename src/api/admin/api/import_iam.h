#pragma once

#include "admin/api/imports.h"

namespace predastore::admin::api {

struct ImportIam {
  // The ZIP archive of `mc admin cluster iam export`, in base64; at most 8 MiB before.
  std::string archive{};
  std::string root_user{};  // MinIO's root user. Without it, its service accounts are skipped.
  bool dry_run = false;     // Report the result without changing anything.
  std::optional<ImportDirectories> directories{};  // MinIO's drives, instead of `archive`.
  // Users and keys to import although they were removed from this cluster, by their names in MinIO.
  std::optional<std::vector<std::string>> restore{};
};
BOOST_DESCRIBE_STRUCT(ImportIam, (), (archive, root_user, dry_run, directories, restore))

struct IamImportChange {
  std::string detail{};
  bool grants_less = false;  // A request that MinIO allowed may be denied.
};
BOOST_DESCRIBE_STRUCT(IamImportChange, (), (detail, grants_less))

// The result for one entry of the export.
struct IamImportItem {
  // One of: policy, group, user, access-key, service-account, mapping, file.
  std::string kind{};
  std::string name{};
  std::string local_name{};  // Empty unless the name had to change.
  // One of: created, unchanged, omitted, conflict, skipped.
  std::string outcome{};
  std::string reason{};     // Of a conflict or a skipped entry.
  bool incomplete = false;  // A statement about S3 had no equivalent, or an expiry is unknown.
  std::vector<IamImportChange> changes{};
  std::string document{};  // The translated policy.
};
BOOST_DESCRIBE_STRUCT(IamImportItem, (),
                      (kind, name, local_name, outcome, reason, incomplete, changes, document))

struct IamImportReport {
  bool dry_run = false;
  bool complete = false;  // No entry is skipped, incomplete or in conflict.
  std::vector<IamImportItem> items{};
  std::vector<std::string> notes{};
};
BOOST_DESCRIBE_STRUCT(IamImportReport, (), (dry_run, complete, items, notes))

inline constexpr Endpoint<ImportIam, IamImportReport> kImportIam{"POST", "/v1/import-iam"};

}  // namespace predastore::admin::api
