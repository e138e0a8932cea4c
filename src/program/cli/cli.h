#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace predastore::cli {

// The whole command line: parses it, runs the command, returns the exit code. Blocks.
int run(int argc, const char* const* argv);

// Passes the root command to `visit`. Parsing arguments with it does not run a command.
void visit_command_tree(const std::function<void(CLI::App&)>& visit);

}  // namespace predastore::cli
