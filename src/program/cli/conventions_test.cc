#include <gtest/gtest.h>

#include <algorithm>
#include <iomanip>
#include <sstream>
#include <string>

#include "base/text.h"
#include "cli/cli.h"
#include "cli/commands.h"

namespace predastore::cli {
namespace {

std::vector<Command> all_commands(const Command& root) {
  std::vector<Command> commands{root};
  for (std::size_t i = 0; i < commands.size(); ++i) {
    for (const Command child : commands[i].subcommands()) commands.push_back(child);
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

TEST(Conventions, every_command_has_an_example_that_invokes_it) {
  const CommandLine root = program_commands();
  const auto commands = all_commands(root);
  EXPECT_GT(commands.size(), 70U);
  for (const Command& command : commands) {
    const auto is_own = [&](const std::string& example) { return command.is_invoked_by(example); };
    EXPECT_TRUE(std::ranges::any_of(command.examples(), is_own))
        << "add an example to the footer of " << command.path();
  }
}

TEST(Conventions, every_example_parses) {
  CommandLine root = program_commands();
  EXPECT_FALSE(root.parse({"status", "--unknown"}));
  for (const Command& command : all_commands(root)) {
    for (const std::string& example : command.examples()) {
      for (const std::string& arguments : invocations_in(example)) {
        std::istringstream stream{arguments};
        std::vector<std::string> words;
        for (std::string word; stream >> std::quoted(word, '\'');) words.push_back(word);
        const Result<void> parsed = root.parse(words);
        EXPECT_TRUE(parsed) << example << ": " << parsed.error().detail;
      }
    }
  }
}

TEST(Conventions, every_command_belongs_to_a_task) {
  ::testing::internal::CaptureStdout();
  EXPECT_EQ(run({"help", "--all"}), 0);
  const std::string help = ::testing::internal::GetCapturedStdout();
  EXPECT_NE(help.find("Server commands:"), std::string::npos) << help;
  EXPECT_EQ(help.find("\nCommands:"), std::string::npos) << help;
}

TEST(Conventions, sizes_have_decimal_or_binary_units_and_fractions) {
  using predastore::parse_size;
  EXPECT_EQ(parse_size("100"), 100U);
  EXPECT_EQ(parse_size("10GB"), 10'000'000'000U);
  EXPECT_EQ(parse_size("10gb"), 10'000'000'000U);
  EXPECT_EQ(parse_size("1.001kB"), 1001U);
  EXPECT_EQ(parse_size("1.5TiB"), std::uint64_t{3} << 39);
  for (const char* text : {"10G", "10Gi", "10GiB", "10gib", "10.0 GiB"})
    EXPECT_EQ(parse_size(text), std::uint64_t{10} << 30) << text;
  for (const char* text :
       {"", "G", "-1G", "1.5", "1.G", ".5G", "1 ", "5m", "1Gb", "1b", "1GiBs", "16384PiB"})
    EXPECT_EQ(parse_size(text), std::nullopt) << text;
}

}  // namespace
}  // namespace predastore::cli
