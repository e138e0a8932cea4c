#include "cli/examples.h"

#include <gtest/gtest.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <string>
#include <vector>

#include "cli/cli.h"

namespace predastore::cli {
namespace {

std::vector<const CLI::App*> all_commands(const CLI::App& root) {
  std::vector<const CLI::App*> commands{&root};
  for (std::size_t i = 0; i < commands.size(); ++i) {
    for (const CLI::App* child : commands[i]->get_subcommands(nullptr)) commands.push_back(child);
  }
  return commands;
}

// The arguments of each call of the program in a shell command.
std::vector<std::string> invocations_in(const std::string& example) {
  const std::string program = "predastore ";
  std::vector<std::string> found;
  for (std::size_t at = example.find(program); at != std::string::npos;) {
    at += program.size();
    const std::size_t end = example.find_first_of("|&)#<>", at);
    found.push_back(example.substr(at, end - at));
    at = example.find(program, end);
  }
  return found;
}

std::string parse_error_of(CLI::App& root, const std::string& arguments) {
  try {
    root.parse(arguments);
  } catch (const CLI::ParseError& error) {
    return error.what();
  }
  return {};
}

TEST(Examples, every_command_has_an_example_that_invokes_it) {
  visit_command_tree([](const CLI::App& root) {
    const auto commands = all_commands(root);
    EXPECT_GT(commands.size(), 70U);
    for (const CLI::App* command : commands) {
      const auto is_own = [&](const std::string& example) { return invokes(example, *command); };
      EXPECT_TRUE(std::ranges::any_of(examples_of(*command), is_own))
          << "add an example to the footer of " << command_path(*command);
    }
  });
}

TEST(Examples, every_example_parses) {
  visit_command_tree([](CLI::App& root) {
    EXPECT_NE(parse_error_of(root, "status --unknown"), "");
    for (const CLI::App* command : all_commands(root)) {
      for (const std::string& example : examples_of(*command)) {
        for (const std::string& arguments : invocations_in(example))
          EXPECT_EQ(parse_error_of(root, arguments), "") << example;
      }
    }
  });
}

TEST(Examples, a_subcommand_gets_only_the_examples_that_invoke_it) {
  CLI::App root{"", "tool"};
  root.footer("Notes.\n\nEXAMPLES\n    tool heal now\n    tool health\n\nSEE ALSO\n    tool heal");
  const CLI::App* const heal = root.add_subcommand("heal");
  const CLI::App* const health = root.add_subcommand("health")->footer("Own notes.");
  distribute_examples(root);
  EXPECT_EQ(heal->get_footer(), "EXAMPLES\n    tool heal now");
  EXPECT_EQ(health->get_footer(), "Own notes.\n\nEXAMPLES\n    tool health");
}

}  // namespace
}  // namespace predastore::cli
