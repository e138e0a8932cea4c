#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "copy/control.h"
#include "copy/directory/directory_calls.h"
#include "copy/settings/bucket_settings.h"
#include "importer/import_store.h"

// Checks and starts the import of one bucket. A failure of the source is Io; see SourceLease.
namespace predastore::importer {

enum class Destination : std::uint8_t {
  missing,
  empty,
  importing,  // from the same bucket of the same endpoint
  unusable,
};

struct StartCheck {
  Destination destination = Destination::unusable;
  std::vector<std::string> errors{};  // why the import cannot start
  bool is_source_readable = false;
  bool is_minio = false;
  std::vector<copy::SettingNote> notes{};
  std::uint64_t quota_bytes = 0;         // of the local bucket; 0: none
  std::uint64_t source_quota_bytes = 0;  // 0: none
  std::uint64_t imported_bytes = 0;      // copied so far by the running import
};

// Changes nothing. Problems of this bucket are in the result. An unreachable source is an error.
Task<Result<StartCheck>> check_start(copy::ControlContext context, std::string bucket,
                                     ImportSpec spec);

// Creates a missing bucket for the first account, and closes it. If the bucket is
// already being imported from this source, replaces the credentials and options. Paused imports
// stay paused. Conflict if check_start() finds a problem.
Task<Result<BucketImport>> start_import(copy::ControlContext context, std::string bucket,
                                        ImportSpec spec, std::string region);

Task<Result<std::vector<std::string>>> list_source_buckets(copy::ControlContext context,
                                                           copy::SourceSpec spec);
// Also validates `spec`, which has directories.
Task<Result<copy::DirectoryReply>> query_directories(copy::ControlContext context,
                                                     copy::SourceSpec* spec,
                                                     copy::DirectoryQuery query);

}  // namespace predastore::importer
