#pragma once

#include <CLI/CLI.hpp>
#include <functional>

namespace predastore::cli {

// `predastore class`. Parsing stores the chosen command in `command`.
void add_class_commands(CLI::App& root, std::function<int()>* command);

}  // namespace predastore::cli
