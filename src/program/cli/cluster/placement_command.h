#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace predastore::cli {

void add_placement_command(CLI::App& bucket, std::function<int()>* command);

}  // namespace predastore::cli
