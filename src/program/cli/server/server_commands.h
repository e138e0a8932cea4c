#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/server/server_settings.h"

namespace predastore::cli {

// Adds `server` and `health`. Parsing stores the chosen one in `command`.
void add_server_commands(CLI::App& root, std::function<int()>* command);

// Parses the arguments after `predastore server`, without regard to the environment.
std::optional<ServerFlags> parse_server_flags(std::vector<std::string> arguments);

}  // namespace predastore::cli
