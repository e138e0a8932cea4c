#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace predastore::cli {

// standby deleted, restore and purge.
void add_retention_commands(CLI::App& standby, std::function<int()>* command);

}  // namespace predastore::cli
