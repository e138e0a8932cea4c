#pragma once

#include "cli/server/variables.h"
#include "config/config.h"

namespace predastore::cli {

// Turns MINIO_NOTIFY_* into targets, except those that the apply file declares. Earlier
// releases ignored these variables, so an invalid target is only logged.
void load_minio_targets(Variables& variables, node::StartupOptions& startup);

}  // namespace predastore::cli
