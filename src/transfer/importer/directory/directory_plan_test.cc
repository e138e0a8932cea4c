#include "importer/directory/directory_plan.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "env/system_random.h"
#include "model/rs_scheme.h"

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
  write("@eaDir/thumbnail", "");
  write("good/key", "data");
  std::filesystem::create_symlink("key", root + "/good/link");
  EXPECT_TRUE(is_minio_drive(root));

  SystemRandom random;
  const DirectoryPlan plan = plan_directories({root}, {}, random).value();
  std::string subjects;
  for (const Losses& losses : {plan.losses, plan.omitted}) {
    for (const std::string& line : losses.lines()) subjects += line.substr(0, line.find(':')) + ";";
  }
  EXPECT_EQ(subjects,
            R"x(bucket "Bad" with ALL ITS OBJECTS (1 versions found);mapping "external";)x"
            R"(replication of bucket good;"good/link";)");
  EXPECT_EQ(plan.omitted_versions(), 2U);
  EXPECT_EQ(plan.buckets, std::vector<std::string>{"good"});
  EXPECT_EQ(plan.bytes, 4U);

  write(".predastore/file", "");
  std::filesystem::create_directory(root + "/empty");
  EXPECT_EQ(fingerprint_directories({root}).value(), plan.fingerprint);
  write("good/key", "other");
  EXPECT_NE(fingerprint_directories({root}).value(), plan.fingerprint);
  std::filesystem::remove_all(root);
}

TEST(DirectoryPlans, keep_the_parity_and_the_efficiency_of_the_source) {
  const auto scheme = [](std::optional<RsConfig> source, std::size_t drives) {
    return to_text(scheme_after_minio(source, drives));
  };
  EXPECT_EQ(scheme({}, 1), "1+0");
  EXPECT_EQ(scheme({}, 3), "2+1");
  EXPECT_EQ(scheme({}, 6), "3+3");
  EXPECT_EQ(scheme({}, 32), "12+4");
  EXPECT_EQ(scheme(RsConfig{8, 8}, 16), "8+8");
  EXPECT_EQ(scheme(RsConfig{2, 2}, 8), "2+2");
  EXPECT_EQ(scheme(RsConfig{4, 0}, 4), "3+1");
  EXPECT_EQ(scheme(RsConfig{3, 3}, 5), "2+3");
}

TEST(Losses, show_every_cause_and_cover_every_version_in_any_order) {
  Losses forward, backward;
  for (int i = 0; i < 500; ++i) {
    forward.add_version("a", std::to_string(i), "null", "part " + std::to_string(i) + " is lost");
    backward.add_version("a", std::to_string(499 - i), "null", "part 1 is lost");
  }
  EXPECT_EQ(forward.digest(), backward.digest());
  backward.add_version("a", "another", "null", "part 1 is lost");
  EXPECT_NE(forward.digest(), backward.digest());

  forward.add_version("a", "ledger", "v1", "the version is in a remote tier");
  const std::vector<std::string> lines = forward.lines();
  ASSERT_EQ(lines.size(), 22U);
  EXPECT_EQ(lines[20], "and 480 more versions in bucket a with the same cause");
  EXPECT_EQ(lines[21], R"("a/ledger", version v1: the version is in a remote tier)");
}

}  // namespace
}  // namespace predastore::importer
