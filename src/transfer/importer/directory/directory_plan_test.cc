#include "importer/directory/directory_plan.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "env/system_random.h"

namespace predastore::importer {
namespace {

TEST(DirectoryPlans, find_every_obstacle_and_notice_later_writes) {
  std::string root = ::testing::TempDir() + "plan-XXXXXX";
  ASSERT_NE(::mkdtemp(root.data()), nullptr);
  const auto write = [&root](const std::filesystem::path& path, const char* text) {
    std::filesystem::create_directories((root / path).parent_path());
    std::ofstream{root / path} << text;
  };
  EXPECT_FALSE(is_minio_drive(root));
  write(".minio.sys/format.json", R"({"format":"fs"})");
  write(".minio.sys/buckets/good/replication.xml", "<R><Rule/></R>");
  write(".minio.sys/config/iam/policydb/users/external.json", R"({"policy":"readonly"})");
  write("Bad/key", "");
  write("good/key", "data");
  std::filesystem::create_symlink("key", root + "/good/link");
  EXPECT_TRUE(is_minio_drive(root));

  SystemRandom random;
  const DirectoryPlan plan = plan_directories({root}, {.space = {.rs = {1, 0}}}, random).value();
  std::string subjects;
  for (const Obstacle& obstacle : plan.obstacles) subjects += obstacle.subject + ";";
  EXPECT_EQ(subjects, R"(mapping "external";bucket "Bad";replication of bucket good;"good/link";)");
  EXPECT_EQ(plan.buckets, std::vector<std::string>{"good"});
  EXPECT_EQ(plan.bytes, 4U);

  write(".predastore/file", "");
  std::filesystem::create_directory(root + "/empty");
  EXPECT_EQ(fingerprint_directories({root}).value(), plan.fingerprint);
  write("good/key", "other");
  EXPECT_NE(fingerprint_directories({root}).value(), plan.fingerprint);
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace predastore::importer
