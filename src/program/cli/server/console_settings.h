#pragma once

#include "cli/server/server_settings.h"

namespace predastore::cli {

// The console's settings from flags and variables. They override the configuration file.
Result<node::ConsoleOptions> load_console_settings(const ServerFlags& flags, Variables& variables);

}  // namespace predastore::cli
