#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

// A command declares its examples in its footer: a paragraph that starts with the line "EXAMPLES",
// with one example per line, indented by four spaces.
namespace predastore::cli {

// The full name, such as "predastore node drain".
std::string command_path(const CLI::App& command);

std::vector<std::string> examples_of(const CLI::App& command);
bool invokes(const std::string& example, const CLI::App& command);

// Gives each command below `parent` that declares no examples those of its parent that invoke it.
void distribute_examples(CLI::App& parent);

}  // namespace predastore::cli
