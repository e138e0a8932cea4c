#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace predastore::cli {

// Adds `debug`. Parsing stores the selected command in `command`.
void add_debug_commands(CLI::App& root, std::function<int()>* command);

}  // namespace predastore::cli
