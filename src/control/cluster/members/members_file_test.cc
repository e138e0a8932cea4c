#include "cluster/members/members_file.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>

#include "env/host.h"
#include "env/run_task.h"

namespace predastore::cluster {
namespace {

class MembersFileTest : public ::testing::Test {
 protected:
  void SetUp() override {
    base_ = (std::filesystem::temp_directory_path() / "predastore-members-XXXXXX").string();
    ASSERT_NE(::mkdtemp(base_.data()), nullptr);
    config_path_ = base_ + "/predastore.toml";
  }
  void TearDown() override { std::filesystem::remove_all(base_); }
  MembersFile make() { return {host_.environment().files, cluster_, config_path_}; }
  std::vector<NodeEntry> load(MembersFile& file) { return run_until_done(host_.loop, file.load()); }
  void store(MembersFile& file) {
    const NodeRecord node{NodeId{2}, "n2", "b:7700", "b:9000", "b:7800"};
    run_until_done(host_.loop, file.store({node}));
  }

  ProductionHost host_{1};
  std::string base_;
  ClusterId cluster_;
  std::string config_path_;
};

TEST_F(MembersFileTest, the_next_start_knows_the_cluster_and_its_nodes) {
  MembersFile first = make();
  EXPECT_TRUE(load(first).empty());
  EXPECT_FALSE(first.exists());
  first.set_growth({7, 40});
  store(first);
  MembersFile next = make();
  const std::vector<NodeEntry> nodes = load(next);
  EXPECT_TRUE(next.exists());
  EXPECT_EQ(next.growth().index, 40U);
  ASSERT_EQ(nodes.size(), 1U);
  EXPECT_EQ(nodes[0].cluster_address, "b:7700");
  EXPECT_FALSE(nodes[0].has_meta);
}

TEST_F(MembersFileTest, a_file_of_another_cluster_is_ignored_but_a_damaged_one_is_not) {
  MembersFile first = make();
  store(first);
  cluster_.bytes[0] = std::byte{9};
  MembersFile other = make();
  EXPECT_TRUE(load(other).empty());
  EXPECT_FALSE(other.exists());
  std::filesystem::resize_file(first.path(), 10);
  EXPECT_TRUE(load(other).empty());
  EXPECT_TRUE(other.exists());
}

TEST_F(MembersFileTest, a_failed_write_is_reported_and_retried) {
  config_path_ = base_ + "/later/predastore.toml";
  MembersFile file = make();
  store(file);
  EXPECT_FALSE(file.exists());
  EXPECT_NE(file.write_error(), "");
  std::filesystem::create_directory(base_ + "/later");
  store(file);
  EXPECT_TRUE(file.exists());
  EXPECT_EQ(file.write_error(), "");
}

TEST(Founders, too_many_are_limited_to_the_five_lowest_ids) {
  std::vector<NodeEntry> nodes;
  for (std::uint64_t id = 33; id > 1; --id) nodes.emplace_back().id = NodeId{id};
  limit_founders(nodes);
  EXPECT_TRUE(std::ranges::all_of(nodes, &NodeEntry::has_meta));
  nodes.emplace_back().id = NodeId{1};
  limit_founders(nodes);
  for (const NodeEntry& node : nodes) EXPECT_EQ(node.has_meta, node.id.value() <= 5);
}

TEST(Founders, only_a_sole_voter_behind_the_mark_predates_growth) {
  raft::GroupStatus local;
  local.group = 7;
  local.self = raft::VoterId{1};
  local.last_index = 30;
  local.members.push_back({{local.self, NodeId{1}, true}});
  EXPECT_TRUE(predates_growth(local, {7, 40}));
  EXPECT_FALSE(predates_growth(local, {7, 20})) << "the other voters were removed later";
  EXPECT_FALSE(predates_growth(local, {8, 40})) << "a recovery created a new group";
  local.members.push_back({{raft::VoterId{2}, NodeId{2}, true}});
  EXPECT_FALSE(predates_growth(local, {7, 40}));
}

}  // namespace
}  // namespace predastore::cluster
