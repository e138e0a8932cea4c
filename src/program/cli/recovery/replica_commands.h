#pragma once

#include "cli/recovery/drive_restore_command.h"

// Changes to the replica of a stopped node. The functions return the exit code.
namespace predastore::cli {

struct RecoveryOptions : DriveRestoreOptions {
  bool accepts_loss = false;
};

// `meta recover`.
int recover_replica(const node::Config& config, RecoveryOptions options);
// Moves the metadata aside, so that the node fetches it from the others.
int discard_replica(const node::Config& config);

}  // namespace predastore::cli
