#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "s3/operation.h"

namespace predastore::s3 {
namespace {

TEST(Documentation, lists_every_operation_and_says_which_are_built) {
  std::filesystem::path root = std::filesystem::current_path();
  while (!exists(root / "docs" / "reference/s3.md") && root.has_relative_path())
    root = root.parent_path();
  std::ifstream file{root / "docs" / "reference/s3.md"};
  ASSERT_TRUE(file.is_open());
  std::string line;
  while (std::getline(file, line) && line != "## Operations") continue;
  std::map<std::string, bool> is_built;
  while (std::getline(file, line)) {
    if (!line.starts_with("- **")) continue;
    std::istringstream names{line.substr(line.find(' ', line.find(':')))};
    for (std::string name; names >> name;) {
      name.pop_back();  // a comma or the final period
      is_built[name] = !line.starts_with("- **Not implemented");
    }
  }
  for (const OperationInfo& info : operation_table()) {
    const auto listed = is_built.find(std::string{info.name});
    ASSERT_TRUE(listed != is_built.end()) << info.name;
    EXPECT_EQ(listed->second, info.is_built()) << info.name;
  }
}

}  // namespace
}  // namespace predastore::s3
