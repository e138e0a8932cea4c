#include "admin/testing/openapi.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "admin/dispatcher.h"

namespace predastore::admin {
namespace {

TEST(OpenApi, the_committed_file_is_current) {
  const std::filesystem::path file = "src/admin/openapi.yaml";
  std::filesystem::path root = std::filesystem::current_path();
  while (!exists(root / file) && root.has_relative_path()) root = root.parent_path();
  const auto generated = generate_openapi(root / "src/admin/api");
  ASSERT_TRUE(generated) << generated.error().detail;
  if (std::getenv("PREDASTORE_UPDATE_OPENAPI") != nullptr) std::ofstream{root / file} << *generated;
  std::ostringstream committed;
  committed << std::ifstream{root / file}.rdbuf();
  EXPECT_TRUE(committed.str() == *generated)
      << file << " is stale. To regenerate it, run this test with PREDASTORE_UPDATE_OPENAPI=1";
}

TEST(RouteTable, every_row_is_reachable_and_complete) {
  for (const Route& row : routes()) {
    SCOPED_TRACE(row.path);
    EXPECT_EQ(find_route(row.method, row.path).route, &row);
    EXPECT_TRUE(row.action.starts_with("predastore:"));
    EXPECT_FALSE(row.summary.empty());
    EXPECT_EQ(row.path.ends_with("{verb}"), !row.verbs.empty());
  }
}

}  // namespace
}  // namespace predastore::admin
