#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace predastore::cli {

struct ClusterChoice;

// `import` and its subcommands. The chosen one is stored in `command`.
void add_import_commands(CLI::App& root, std::function<int()>* command);

// --json, for a command that has the options of add_cluster_options().
void add_json_flag(CLI::App& app, ClusterChoice& cluster);

}  // namespace predastore::cli
