#pragma once

#include <CLI/CLI.hpp>
#include <functional>

namespace predastore::cli {

// Adds `server` and `health`. Parsing stores the chosen one in `command`.
void add_server_commands(CLI::App& root, std::function<int()>* command);

}  // namespace predastore::cli
