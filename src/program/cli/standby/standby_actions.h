#pragma once

#include <optional>
#include <string>

#include "admin/api/standby.h"
#include "cli/import/import_arguments.h"

// The subcommands of `standby`. They share the source's options and the client with `import`.
namespace predastore::cli {

struct StandbyArguments : ImportArguments {
  std::optional<std::string> keep_deleted{};
  std::optional<bool> follows_identities{};
  bool wants_all_buckets = false;
  bool compares_listings = false;
  std::string verify_level = api::VerifyStandby{}.level;
  api::PromoteStandby promotion{};  // also serves `rewind`
};

CommandResult<void> standby_start(const StandbyArguments& arguments);
CommandResult<void> standby_status(const StandbyArguments& arguments);
CommandResult<void> standby_set(const StandbyArguments& arguments);
CommandResult<void> standby_pause(const StandbyArguments& arguments);
CommandResult<void> standby_resume(const StandbyArguments& arguments);
CommandResult<void> standby_rewind(const StandbyArguments& arguments);
CommandResult<void> standby_promote(const StandbyArguments& arguments);
CommandResult<void> standby_stop(const StandbyArguments& arguments);

CommandResult<void> standby_problems(const StandbyArguments& arguments);
CommandResult<void> standby_verify(const StandbyArguments& arguments);

}  // namespace predastore::cli
