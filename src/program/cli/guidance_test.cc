#include "cli/guidance.h"

#include <gmock/gmock.h>

#include <iterator>
#include <sstream>

#include "cli/cli.h"
#include "cli/exit_codes.h"
#include "cli/help_text.h"

namespace predastore::cli {
namespace {

class Guidance : public ::testing::Test {
 protected:
  static std::vector<std::string> words(const std::string& line) {
    std::istringstream stream{line};
    return {std::istream_iterator<std::string>{stream}, std::istream_iterator<std::string>{}};
  }
  std::string help(const std::string& line) {
    ::testing::internal::CaptureStdout();
    EXPECT_EQ(root_.run(words("help " + line)), kExitOk);
    return ::testing::internal::GetCapturedStdout();
  }
  std::string rejection(const std::string& line) {
    ::testing::internal::CaptureStderr();
    EXPECT_EQ(root_.run(words(line)), kExitUsage) << line;
    return ::testing::internal::GetCapturedStderr();
  }
  static auto has(const std::string& text) { return ::testing::HasSubstr(text); }

  CommandLine root_ = program_commands();
};

TEST_F(Guidance, the_first_screen_has_a_dozen_commands_and_leads_to_the_others) {
  const std::string screen = help("");
  EXPECT_LE(std::ranges::count(screen, '\n'), 24);
  EXPECT_THAT(screen, ::testing::ContainsRegex("commands:\n(  [a-z]+  +[A-Z][^\n]*\n){12}\n"));
  EXPECT_THAT(screen, has("predastore help --all"));
  EXPECT_EQ(rejection(""), screen);
  for (const Command& command : root_.subcommands())
    EXPECT_THAT(help("--all"), has("\n  " + command.name() + " "));
}

TEST_F(Guidance, no_help_has_long_lines_or_the_notation_of_the_parser) {
  constexpr std::size_t kExampleColumns = 100;
  std::vector<Command> commands = root_.subcommands();
  for (std::size_t i = 0; i < commands.size(); ++i) {
    const Command command = commands[i];
    for (const Command child : command.subcommands()) commands.push_back(child);
    const std::string text = help(command.path().substr(root_.name().size()));
    for (const char* notation : {"UINT", "INT:", " TEXT ", "FLOAT",
                                 "Excludes:", "Needs:", "Env:", "REQUIRED", ":{", "\n  --output"})
      EXPECT_FALSE(text.contains(notation)) << command.path() << " shows " << notation;
    std::istringstream lines{text.substr(text.find('\n'))};
    for (std::string line; std::getline(lines, line);) {
      const bool is_verbatim = line.contains("predastore ") || line.contains("PREDASTORE_");
      EXPECT_LE(line.size(), is_verbatim ? kExampleColumns : kHelpColumns) << line;
    }
  }
}

TEST_F(Guidance, the_constraints_of_an_option_are_sentences) {
  DeclaredOption option{};
  option.name = "--nodes";
  option.type = "UINT:UINT in [1 - 32]";
  option.description = "Start a cluster";
  option.fallback = "1";
  option.needs = {"--a"};
  option.excludes = {"--b", "--c"};
  EXPECT_EQ(option_term(option), "--nodes NUMBER");
  EXPECT_EQ(option_text(option),
            "Start a cluster. From 1 to 32. Default: 1. Requires --a. Cannot be combined with --b "
            "or --c");
  EXPECT_THAT(help("bucket set"), has("\n  --versioning on|off"));
}

TEST_F(Guidance, the_neighbours_of_a_recommended_command_name_it) {
  const std::vector<std::pair<std::string, std::vector<std::string>>> jobs{
      {"recover", {"meta recover", "meta restore", "node adopt"}},
      {"scrub start", {"heal start", "cluster reconcile", "fsck"}},
      {"node token", {"node add"}},
      {"cluster set --drive-speed",
       {"heal set", "job set", "import set", "standby set", "replication set"}}};
  for (const auto& [recommended, neighbours] : jobs) {
    for (const std::string& neighbour : neighbours)
      EXPECT_THAT(help(neighbour), has("`predastore " + recommended + "`"));
  }
  EXPECT_THAT(rejection("node add n2"), has("`predastore node token`"));
}

TEST_F(Guidance, a_guessed_word_gets_advice_and_runs_nothing) {
  for (const auto& [typed, advice] : {std::pair{"stop", "systemctl stop predastore"},
                                      {"start", "predastore server DIR"},
                                      {"init", "predastore cluster init"},
                                      {"repair", "predastore heal status"},
                                      {"backup", "predastore standby"},
                                      {"restore", "predastore bucket restore"},
                                      {"trash restore", "predastore bucket restore"},
                                      {"upgrade", "predastore status"},
                                      {"ls", "predastore bucket ls"},
                                      {"cp a b", "predastore env"},
                                      {"scheme", "predastore rs migrate"},
                                      {"cluster status", "predastore status"},
                                      {"demo status", "predastore status"},
                                      {"drain n2", "predastore node drain"},
                                      {"help stop", "predastore demo stop"},
                                      {"xyzzy", "predastore help --all"}})
    EXPECT_THAT(rejection(typed), has(std::string{"`"} + advice + "`"));
}

TEST_F(Guidance, an_option_of_the_wrapped_command_needs_dashes) {
  EXPECT_THAT(rejection("run --bucket uploads pytest -x"), has("run [OPTIONS] -- COMMAND"));
}

}  // namespace
}  // namespace predastore::cli
