#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace predastore::cli {

void add_trace_command(CLI::App& root, std::function<int()>* command);

}  // namespace predastore::cli
