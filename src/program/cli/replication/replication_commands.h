#pragma once

#include <CLI/CLI.hpp>
#include <functional>

namespace predastore::cli {

// predastore replication status, verify, retry, pause, resume and limit.
void add_replication_commands(CLI::App& root, std::function<int()>* command);

}  // namespace predastore::cli
