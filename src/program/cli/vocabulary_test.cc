#include <gmock/gmock.h>

#include <boost/json.hpp>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <set>
#include <sstream>

#include "cli/cli.h"

namespace predastore::cli {
namespace {

class Vocabulary : public ::testing::Test {
 protected:
  using Words = std::set<std::string>;

  Vocabulary() { collect(root_.schema()); }

  static std::string text(const boost::json::value& item, const char* key) {
    return boost::json::value_to<std::string>(item.at(key));
  }
  static std::vector<std::string> words(const std::string& line) {
    std::istringstream stream{line};
    return {std::istream_iterator<std::string>{stream}, std::istream_iterator<std::string>{}};
  }
  void collect(const boost::json::value& group) {
    for (const boost::json::value& command : group.at("commands").as_array()) {
      commands_.push_back(command);
      collect(command);
    }
  }

  CommandLine root_ = program_commands();
  std::vector<boost::json::value> commands_;  // those in the help
};

TEST_F(Vocabulary, a_verb_has_one_action_and_an_action_one_verb) {
  // The first word of the help states the action.
  const std::map<std::string, Words> actions{
      {"ls", {"List"}},       {"show", {"Show"}},     {"status", {"Show"}},
      {"create", {"Create"}}, {"add", {"Add"}},       {"set", {"Change", "Set", "Replace"}},
      {"rm", {"Remove"}},     {"enable", {"Enable"}}, {"disable", {"Disable"}},
      {"pause", {"Pause"}},   {"resume", {"Resume"}}, {"cancel", {"Cancel"}},
      {"retry", {"Retry"}},   {"wait", {"Wait"}}};
  const Words synonyms{"list",   "get",  "info",  "describe", "new",    "make",    "put",  "edit",
                       "update", "rate", "limit", "remove",   "delete", "suspend", "watch"};
  const Words reserved{"Change", "Set", "Limit", "Delete", "Enable", "Disable", "Resume", "Wait"};
  const Words with_members{"node", "drive", "meta", "demo", "group"};
  for (const boost::json::value& command : commands_) {
    SCOPED_TRACE(text(command, "name"));
    const auto path = words(text(command, "name"));
    if (path.size() < 3 || !command.at("commands").as_array().empty()) continue;
    const std::string verb = path.back().substr(0, path.back().find('-'));
    const std::string action = words(text(command, "description")).at(0);
    EXPECT_FALSE(synonyms.contains(verb)) << "use a verb from docs/internals/extending.md";
    EXPECT_TRUE(actions.contains(verb) ? actions.at(verb).contains(action)
                                       : !reserved.contains(action))
        << action;
    EXPECT_TRUE(verb != "add" || with_members.contains(path[1])) << "use `create` for a record";
  }
}

TEST_F(Vocabulary, a_command_names_its_kind_of_replica) {
  for (const boost::json::value& command : commands_) {
    const std::string help = text(command, "description");
    if (!::testing::Value(help, ::testing::ContainsRegex("replica([^t]|$)"))) continue;
    EXPECT_THAT(help, ::testing::ContainsRegex("metadata|object"));
  }
}

TEST_F(Vocabulary, a_flag_has_one_meaning) {
  const std::map<std::string, std::string> meanings{{"--wait", "^Wait"},
                                                    {"--yes", "^Confirm|otherwise change nothing"},
                                                    {"--rate", "bytes per second"},
                                                    {"--requests", "concurrent"},
                                                    {"--ca", "ca.pem.*directory"},
                                                    {"--ca-file", "^Trust"},
                                                    {"--dir", "demo|node"},
                                                    {"--key", "this key"}};
  const Words with_optional_value{"--wait", "--verify"};
  std::map<std::string, bool> is_switch;
  for (const boost::json::value& command : commands_) {
    for (const boost::json::value& option : command.at("options").as_array()) {
      const std::string name = text(option, "name");
      const std::string help = text(option, "description");
      SCOPED_TRACE(text(command, "name") + " " + name);
      EXPECT_NE(name, "--watch");
      EXPECT_THAT(help,
                  ::testing::ContainsRegex(meanings.contains(name) ? meanings.at(name) : "."));
      EXPECT_FALSE(name == "--force" && help.starts_with("Confirm")) << "use --yes";
      if (with_optional_value.contains(name)) continue;
      const bool has_no_value = text(option, "type").empty();
      EXPECT_EQ(is_switch.emplace(name, has_no_value).first->second, has_no_value);
    }
  }
}

// The file has each command of 130ee9f and 5524ce81 with its required options, and with all others.
TEST_F(Vocabulary, every_released_command_and_flag_parses) {
  const std::filesystem::path file = "tests/golden/command_lines_5524ce81.txt";
  std::filesystem::path top = std::filesystem::current_path();
  while (!exists(top / file) && top.has_relative_path()) top = top.parent_path();
  std::ifstream lines{top / file};
  int count = 0;
  for (std::string line; std::getline(lines, line); ++count) {
    const Result<void> parsed = root_.parse(words(line));
    EXPECT_TRUE(parsed) << line << ": " << parsed.error().detail;
  }
  EXPECT_GT(count, 300);
}

TEST_F(Vocabulary, the_help_hides_released_names) {
  ::testing::internal::CaptureStdout();
  for (const char* line : {"help job", "help rs migrate"}) root_.run(words(line));
  const std::string help = ::testing::internal::GetCapturedStdout();
  EXPECT_THAT(help, ::testing::ContainsRegex("\n  wait  +Wait"));
  EXPECT_THAT(help, ::testing::ContainsRegex("\n  --wait  +Wait"));
  EXPECT_THAT(help, ::testing::Not(::testing::ContainsRegex("watch|\n  rate")));
}

TEST_F(Vocabulary, an_unknown_command_gets_a_suggestion) {
  for (const auto& [typed, meant] :
       {std::pair{"stauts", "status"}, std::pair{"key delete", "key rm"}}) {
    ::testing::internal::CaptureStderr();
    EXPECT_EQ(root_.run(words(typed)), 2);
    const std::string error = ::testing::internal::GetCapturedStderr();
    EXPECT_THAT(error, ::testing::HasSubstr(std::string{"mean `predastore "} + meant + "`?\nRun"));
  }
}

TEST_F(Vocabulary, an_empty_location_selects_no_cluster) {
  EXPECT_TRUE(root_.parse({"key", "ls", "--dir", "s3"}));
  EXPECT_FALSE(root_.parse({"key", "ls", "--dir", ""}));
  EXPECT_FALSE(root_.parse({"status", "--config", ""}));
  EXPECT_FALSE(root_.parse({"demo", "stop", "--dir", ""}));
}

}  // namespace
}  // namespace predastore::cli
