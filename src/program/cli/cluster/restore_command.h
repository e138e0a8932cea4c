#pragma once

#include <CLI/CLI.hpp>
#include <functional>

namespace predastore::cli {

// `predastore bucket restore`. Parsing stores the chosen command in `command`.
void add_bucket_restore_command(CLI::App& bucket, std::function<int()>* command);

}  // namespace predastore::cli
