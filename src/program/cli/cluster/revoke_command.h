#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace predastore::cli {

// `cert revoke`, which asks the cluster; the others of `cert` are about files.
void add_revoke_command(CLI::App& cert, std::function<int()>* command);

}  // namespace predastore::cli
