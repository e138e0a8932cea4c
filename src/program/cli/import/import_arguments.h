#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/import/import_client.h"

namespace predastore::cli {

struct ImportArguments : AskingArguments {
  std::vector<std::string> buckets;  // BUCKET, or BUCKET=LOCAL_NAME for `plan` and `start`

  std::string url;
  std::string access_key;
  std::string secret_key_file;
  std::string region;
  std::string ca_file;
  bool is_virtual_hosted = false;

  std::string keys_file;
  std::optional<std::string> rate;
  std::optional<std::uint32_t> requests;
  std::optional<std::uint64_t> versions_max;
  bool ignores_etags = false;
  bool follows_emptied = false;
  bool is_quick = false;
  bool waits = false;
  bool ignores_new_buckets = false;
  bool is_confirmed = false;
  api::FinishImport finish;
};

// The subcommands of `import` that have a file of their own.
CommandResult<void> import_plan(const ImportArguments& arguments);
CommandResult<void> import_start(const ImportArguments& arguments);
CommandResult<void> import_status(const ImportArguments& arguments);
CommandResult<void> import_finish(const ImportArguments& arguments);
CommandResult<void> import_differences(const ImportArguments& arguments);
CommandResult<void> import_deletes(const ImportArguments& arguments);
CommandResult<void> import_accept_deletes(const ImportArguments& arguments);

// Prints the imports of `buckets` when each has completed a pass that started after `before`.
CommandResult<void> wait_for_import_pass(ImportClient& client, const api::ImportList& before,
                                         const std::vector<std::string>& buckets);

}  // namespace predastore::cli
