#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/command.h"
#include "cli/recovery/drive_restore_command.h"
#include "journal/restore/drive_scan.h"
#include "kms/recovery/kit.h"

// Compares the keys that recovered metadata needs with those that can be found.
namespace predastore::cli {

void add_secret_option(Command& command, std::string& file);
// From the file, or else from PREDASTORE_RECOVERY_SECRET. The process can then read the key files.
Result<std::optional<crypto::RecoveryKey>> load_recovery_key(const std::string& file);

// The keys of the node, of --keyring and --drive, and those that a secret opens.
Result<kms::Keyring> load_supplied_keys(const node::Config& config,
                                        const DriveRestoreOptions& options);

// Prints the count and each missing key. Returns whether stored data needs one of those.
Result<bool> print_key_count(const std::vector<backup::NeededKey>& needed,
                             const journal::DriveScan& scan, const node::Config& config,
                             const DriveRestoreOptions& options);

}  // namespace predastore::cli
