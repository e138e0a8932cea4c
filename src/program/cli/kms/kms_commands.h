#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace predastore::cli {

// `predastore kms`. Parsing stores the chosen command in `command`.
void add_kms_commands(CLI::App& root, std::function<int()>* command);

}  // namespace predastore::cli
