#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace predastore::cli {

// `lifecycle` and its subcommands. The chosen one is stored in `command`.
void add_lifecycle_commands(CLI::App& root, std::function<int()>* command);

}  // namespace predastore::cli
