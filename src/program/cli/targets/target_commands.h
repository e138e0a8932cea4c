#pragma once

#include <CLI/CLI.hpp>
#include <functional>

namespace predastore::cli {

// predastore target add, test, ls, rm and discard.
void add_target_commands(CLI::App& root, std::function<int()>* command);

}  // namespace predastore::cli
