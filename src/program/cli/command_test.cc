#include "cli/command.h"

#include <gtest/gtest.h>

#include "cli/exit_codes.h"

namespace predastore::cli {
namespace {

Result<std::size_t> parse_stars(const std::string& text) {
  if (!text.empty() && text.find_first_not_of('*') == std::string::npos) return text.size();
  return make_error(ErrorCode::InvalidArgument, "specify stars");
}

class CommandTest : public ::testing::Test {
 protected:
  using Strings = std::vector<std::string>;
  static constexpr int kHasRun = 42;

  CommandTest() {
    set_.runs([] { return kHasRun; });
  }

  int execute(Strings words) {
    ::testing::internal::CaptureStderr();
    const int code = root_.run(std::move(words));
    errors_ = ::testing::internal::GetCapturedStderr();
    return code;
  }

  CommandLine root_{"tool", "Test", "tool 1"};
  Command set_ = root_.command("set", "Change settings");
  std::string errors_;
};

TEST_F(CommandTest, a_number_with_leading_zeros_is_decimal) {
  std::optional<std::uint32_t> days;
  int count = 1;
  set_.option("--days", days, "");
  set_.option("--count", count, "");
  const std::string& id = set_.text("--id", "");
  EXPECT_EQ(execute({"set", "--days", "030", "--count", "00", "--id", "007"}), kHasRun);
  EXPECT_EQ(days, 30U);
  EXPECT_EQ(count, 0);
  EXPECT_EQ(id, "007");
}

TEST_F(CommandTest, the_selected_command_gets_its_fields_after_the_handle_is_gone) {
  {
    Command add = root_.group("node", "").command("add", "");
    const auto length = [](const std::string& name) { return static_cast<int>(name.size()); };
    add.runs(length, add.argument("NAME", ""));
  }
  EXPECT_EQ(execute({"node", "add", "seven77"}), 7);
  EXPECT_EQ(execute({"node", "add"}), kExitUsage);
  EXPECT_EQ(execute({"node", "drop"}), kExitUsage);
  EXPECT_TRUE(errors_.starts_with("Unknown command \"drop\"\nCommands: add\n")) << errors_;
  EXPECT_EQ(execute({"help", "node", "drop"}), kExitUsage);
}

TEST_F(CommandTest, only_given_options_set_optional_fields) {
  std::optional<bool> sweep;
  std::optional<bool> is_public;
  std::optional<Strings> groups;
  set_.on_off("--sweep", sweep, "");
  set_.flag("--private", is_public, "", false);
  set_.option("--group", groups, "").comma_separated();
  EXPECT_EQ(execute({"set"}), kHasRun);
  EXPECT_FALSE(sweep.has_value() || is_public.has_value() || groups.has_value());
  EXPECT_EQ(execute({"set", "--sweep", "off", "--private", "--group", "a,b"}), kHasRun);
  EXPECT_EQ(sweep, false);
  EXPECT_EQ(is_public, false);
  EXPECT_EQ(groups, (Strings{"a", "b"}));
  EXPECT_EQ(execute({"set", "--sweep", "yes"}), kExitUsage);
  EXPECT_EQ(execute({"set", "--sweep", "true"}), kHasRun);
  EXPECT_EQ(sweep, true);
  EXPECT_EQ(execute({"set", "--sweep", "false"}), kHasRun);
  EXPECT_EQ(sweep, false);
}

TEST_F(CommandTest, a_decimal_unit_that_is_read_as_binary_gets_a_note) {
  std::uint64_t bytes = 0;
  set_.option("--capacity", bytes, "").binary_size();
  EXPECT_EQ(execute({"set", "--capacity", "1TB"}), kHasRun);
  EXPECT_EQ(bytes, std::uint64_t{1} << 40);
  EXPECT_TRUE(errors_.contains("reads 1TB as 1TiB") && errors_.ends_with(" 1000000000000\n"))
      << errors_;
  for (const char* size : {"1TiB", "1T", "1099511627776"}) {
    EXPECT_EQ(execute({"set", "--capacity", size}), kHasRun);
    EXPECT_EQ(errors_, "") << size;
  }
}

TEST_F(CommandTest, an_empty_value_is_omitted_kept_or_rejected_as_declared) {
  std::optional<std::size_t> omitted;
  std::optional<std::string> kept;
  set_.parsed("--omitted", omitted, parse_stars, "");
  set_.option("--kept", kept, "");
  set_.option("--rejected", kept, "").non_empty();
  EXPECT_EQ(execute({"set", "--omitted", ""}), kHasRun);
  EXPECT_FALSE(omitted || kept);
  EXPECT_EQ(execute({"set", "--kept", ""}), kHasRun);
  EXPECT_EQ(kept, "");
  EXPECT_EQ(execute({"set", "--rejected", ""}), kExitUsage);
}

TEST_F(CommandTest, a_failed_conversion_prevents_the_run) {
  std::size_t stars = 0;
  std::optional<std::size_t> more;
  set_.parsed("--stars", stars, parse_stars, "", "***");
  set_.parsed("--more", more, parse_stars, "");
  EXPECT_EQ(execute({"set"}), kHasRun);
  EXPECT_EQ(stars, 3U);
  EXPECT_FALSE(more);
  EXPECT_EQ(execute({"set", "--more", "x"}), kExitUsage);
  EXPECT_EQ(errors_, "predastore: specify stars\n");
  EXPECT_EQ(execute({"set", "--more", "*", "--stars", ""}), kExitUsage);
}

TEST_F(CommandTest, list_and_json_are_other_spellings) {
  const auto& output = root_.command("ls", "").text("--output", "");
  root_.finish();
  EXPECT_TRUE(root_.parse({"list", "--json"}));
  EXPECT_EQ(output, "json");
}

TEST_F(CommandTest, a_subcommand_gets_only_the_examples_that_invoke_it) {
  root_.footer("Notes.\n\nEXAMPLES\n    tool set now\n    tool setup\n\nSEE ALSO\n    tool set");
  const Command setup = root_.command("setup", "");
  root_.finish();
  EXPECT_EQ(set_.examples(), Strings{"tool set now"});
  EXPECT_EQ(setup.examples(), Strings{"tool setup"});
}

}  // namespace
}  // namespace predastore::cli
