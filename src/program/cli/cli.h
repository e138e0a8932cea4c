#pragma once

#include <string>
#include <vector>

#include "cli/command.h"

namespace predastore::cli {

// Runs the command that the words after the program's name select. Returns the exit code. Blocks.
int run(std::vector<std::string> words);

CommandLine program_commands();

}  // namespace predastore::cli
