#include "cli/examples.h"

#include <CLI/CLI.hpp>
#include <sstream>

namespace predastore::cli {

std::string command_path(const CLI::App& command) {
  const CLI::App* const parent = command.get_parent();
  return parent == nullptr ? command.get_name() : command_path(*parent) + " " + command.get_name();
}

std::vector<std::string> examples_of(const CLI::App& command) {
  std::vector<std::string> examples;
  std::istringstream footer{command.get_footer()};
  bool is_inside = false;
  for (std::string line; std::getline(footer, line);) {
    if (!line.starts_with(' ')) is_inside = line == "EXAMPLES";
    if (is_inside && line.starts_with("    ")) examples.push_back(line.substr(4));
  }
  return examples;
}

bool invokes(const std::string& example, const CLI::App& command) {
  const std::string path = command_path(command);
  return example.ends_with(path) || example.find(path + " ") != std::string::npos ||
         example.find(path + ")") != std::string::npos;
}

void distribute_examples(CLI::App& parent) {
  const std::vector<std::string> examples = examples_of(parent);
  for (CLI::App* const command : parent.get_subcommands(nullptr)) {
    // CLI11 copies the parent's footer when it creates a subcommand.
    if (command->get_footer() == parent.get_footer()) command->footer(std::string{});
    if (examples_of(*command).empty()) {
      std::string footer = command->get_footer();
      footer += footer.empty() ? "EXAMPLES" : "\n\nEXAMPLES";
      for (const std::string& example : examples) {
        if (invokes(example, *command)) footer.append("\n    ").append(example);
      }
      command->footer(footer);
    }
    distribute_examples(*command);
  }
}

}  // namespace predastore::cli
