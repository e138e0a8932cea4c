#pragma once

#include "config/config.h"

// A metadata failover ends the process. If the failed disk also had the drive key, the next process
// would need the recovery secret, so the server restarts itself and keeps the key in memory.
namespace predastore::drives {

// Returns if the node does not need this, or if it fails.
void restart_with_drive_keys(const node::Config& config);
// Does nothing unless this process is such a restart.
void inherit_drive_keys();

}  // namespace predastore::drives
