#pragma once

#include "config/config.h"
#include "console/options.h"

namespace predastore::node {

// Reads the client secret. InvalidArgument if the settings are incomplete.
Result<console::Options> load_console_options(const Config& config);

}  // namespace predastore::node
