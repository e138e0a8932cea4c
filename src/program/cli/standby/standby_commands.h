#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace predastore::cli {

// `standby` and its subcommands. The chosen one is stored in `command`.
void add_standby_commands(CLI::App& root, std::function<int()>* command);

}  // namespace predastore::cli
