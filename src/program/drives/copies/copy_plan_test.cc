#include "drives/copies/copy_plan.h"

#include <gtest/gtest.h>

namespace predastore::drives {
namespace {

// The data directory is on file system 1.
CopyFacts facts_on(const std::vector<std::uint64_t>& file_systems) {
  CopyFacts facts;
  facts.rs = {2, 1};
  facts.is_voter = true;
  facts.data_dir = "/data";
  facts.file_system = 1;
  for (std::size_t i = 0; i < file_systems.size(); ++i) {
    shard::DriveInfo& drive = facts.drives.emplace_back();
    drive.directory = "/data/drives/" + std::to_string(i);
    drive.status.file_system = file_systems[i];
  }
  return facts;
}

std::string active_drives(const CopyFacts& facts) {
  std::string marks;
  const raft::CopyPlan plan = plan_copies(facts);
  for (const raft::PlannedDrive& drive : plan.drives) marks += drive.holds_active_copy ? 'x' : '-';
  return marks;
}

TEST(CopyPlan, the_number_of_copies_follows_drives_and_parity) {
  EXPECT_EQ(plan_copies(facts_on({1, 2})).wanted, 1u);
  EXPECT_EQ(plan_copies(facts_on({1, 2, 3})).wanted, 2u);
  CopyFacts facts = facts_on({1, 2, 3, 4, 5, 6});
  facts.rs = {4, 2};
  facts.configured = 2;  // as release 0.2.0 wrote it for three drives
  EXPECT_EQ(plan_copies(facts).wanted, 3u);
  facts.configured = 17;
  EXPECT_EQ(plan_copies(facts).wanted, 6u);
  facts.configured = 1;
  EXPECT_EQ(plan_copies(facts).wanted, 1u);
}

TEST(CopyPlan, copies_are_automatic_only_on_a_voter) {
  CopyFacts facts = facts_on({1, 2, 3});
  facts.is_voter = false;
  EXPECT_EQ(plan_copies(facts).wanted, 1u);
  facts.configured = 2;
  EXPECT_EQ(plan_copies(facts).wanted, 2u);
}

TEST(CopyPlan, a_standby_avoids_the_file_system_of_the_active_copy) {
  EXPECT_EQ(active_drives(facts_on({2, 1, 1})), "-xx");
  EXPECT_EQ(active_drives(facts_on({2, 3, 4})), "---");
  CopyFacts demo = facts_on({1, 1, 1});
  EXPECT_EQ(active_drives(demo), "x--");
  demo.data_dir = "/data/drives/2/metadata/copy";
  EXPECT_EQ(active_drives(demo), "--x");
}

TEST(CopyPlan, the_pool_of_the_data_directory_is_preferred_except_after_a_failover) {
  CopyFacts facts = facts_on({2, 1, 3});
  facts.drives[1].pool = facts.drives[2].pool = Pool::parse("other").value();
  EXPECT_FALSE(plan_copies(facts).drives[0].is_preferred);
  EXPECT_TRUE(plan_copies(facts).drives[2].is_preferred);
  facts.data_dir = facts.drives[1].directory + "/metadata/copy";
  EXPECT_TRUE(plan_copies(facts).drives[0].is_preferred);
  EXPECT_FALSE(plan_copies(facts).drives[2].is_preferred);
  facts.configured_disk = 3;
  EXPECT_FALSE(plan_copies(facts).drives[0].is_preferred);
  EXPECT_TRUE(plan_copies(facts).drives[2].is_preferred);
}

}  // namespace
}  // namespace predastore::drives
