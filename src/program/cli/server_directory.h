#pragma once

#include <string>

#include "cli/server/server_settings.h"

namespace predastore::cli {

// `predastore server DIR...`: runs the node in the directories, and creates it if they are empty.
// Directories with other files are rejected and left unchanged.
int serve_directories(const ServerSettings& settings, const std::string& log_file);

}  // namespace predastore::cli
