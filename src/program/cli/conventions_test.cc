#include "cli/conventions.h"

#include <gtest/gtest.h>

#include <CLI/CLI.hpp>
#include <string>

#include "base/text.h"
#include "cli/cli.h"

namespace predastore::cli {
namespace {

TEST(Conventions, every_command_belongs_to_a_task) {
  visit_command_tree([](const CLI::App& root) {
    for (const CLI::App* command : root.get_subcommands(nullptr))
      EXPECT_TRUE(command->get_group().ends_with(" commands")) << command->get_name();
  });
}

TEST(Conventions, list_and_json_are_other_spellings) {
  CLI::App root;
  std::string output = "table";
  root.add_subcommand("ls")->add_option("--output", output);
  add_common_spellings(root);
  root.parse("list --json");
  EXPECT_EQ(output, "json");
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
