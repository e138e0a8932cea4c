#pragma once

#include <CLI/CLI.hpp>
#include <functional>

namespace predastore::cli {

// `meta backup`, `meta restore` and `meta schedule`; `command` is set to the one that was chosen.
void add_backup_commands(CLI::App& meta, std::function<int()>* command);

}  // namespace predastore::cli
