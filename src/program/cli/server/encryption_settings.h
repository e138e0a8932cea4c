#pragma once

#include "cli/server/variables.h"
#include "config/config.h"

namespace predastore::cli {

// Reads PREDASTORE_ENCRYPTION and the PREDASTORE_VAULT_ variables.
Result<void> load_encryption_settings(Variables& variables, node::StartupOptions& startup);

}  // namespace predastore::cli
