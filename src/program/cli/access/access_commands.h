#pragma once

#include <CLI/CLI.hpp>
#include <functional>

namespace predastore::cli {

// key, user, group, role, policy, account and apply.
void add_access_commands(CLI::App& root, std::function<int()>* command);

}  // namespace predastore::cli
