#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "config/config.h"

namespace predastore::cli {

struct DriveRestoreOptions {
  bool is_dry_run = false;
  bool is_confirmed = false;
  bool waits_for_nodes = true;
  bool are_sources_shown = false;  // by `predastore recover`
  std::optional<std::uint64_t> until;
  std::optional<std::uint64_t> history;
  std::vector<std::string> lost_nodes;
  std::vector<std::string> further_drives;
  std::string keyring_file;
};

// `meta restore --from-drives`. Returns the exit code.
int restore_from_drives(const node::Config& config, const DriveRestoreOptions& options);

}  // namespace predastore::cli
