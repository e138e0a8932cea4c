#include "procedures/start/start_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "cluster/members/members_file.h"
#include "drives/drive_sections.h"
#include "env/config_files.h"
#include "procedures/start/first_node.h"

namespace predastore::procedures {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

// A node on the disks a, b and c, as it is after its first start. Each letter is a directory.
class StartPlanTest : public ::testing::Test {
 protected:
  void SetUp() override {
    base_ = (fs::canonical(fs::temp_directory_path()) / "predastore-plan-XXXXXX").string();
    ASSERT_NE(::mkdtemp(base_.data()), nullptr);
    mounts_.mounted = {"/", at('a'), at('b'), at('c')};
    create("abc");
  }
  void TearDown() override { fs::remove_all(base_); }

  std::string at(char name) const { return base_ + "/" + name; }
  std::vector<std::string> paths(const std::string& names) const {
    std::vector<std::string> all;
    for (const char name : names) all.push_back(at(name));
    return all;
  }
  void create(const std::string& names) {
    FirstNode wanted;
    wanted.directory = at(names[0]);
    for (const std::string& path : paths(names.substr(1)))
      wanted.pools.drives.push_back({path, path});
    wanted.address.host = "127.0.0.1";
    ASSERT_TRUE(make_first_node(host_files(), wanted));
    save(names[0]);
  }
  // Writes what a running node keeps on its drives.
  void save(char home) {
    const drives::StartupFiles files = drives::load_home_files(at(home)).value();
    const node::Config config = parse_startup_files(files).value();
    shard::DriveMap map;
    map.node = config.node_id;
    map.files_checksum = map.generation = ++generation_;
    for (const node::DriveEntry& drive : node::drives_of(config)) {
      DriveId& id = map.drives[drive.directory];
      id.bytes[0] = static_cast<std::byte>(map.drives.size());
      if (const auto point = mounts_.mount_point_of(drive.directory))
        map.mount_points.insert(*point);
    }
    for (const auto& [directory, id] : map.drives) {
      fs::create_directories(directory);
      std::ofstream(directory + "/drive.id")
          << shard::encode_drive_identity({config.cluster_id, config.node_id, id, directory});
      ASSERT_TRUE(drives::store_drive_map(map, directory));
      ASSERT_TRUE(drives::is_beneath(directory, files.home) ||
                  drives::save_files(files, directory));
    }
  }
  void add_drive_d() {
    const node::Config config = stored_config();
    const std::string text =
        drives::with_drive(node::load_text(config.path).value(), config, at('d'), 0).value();
    std::ofstream(config.path) << text;
    save('a');
  }
  node::Config stored_config() const {
    return parse_startup_files(drives::load_home_files(at('a')).value()).value();
  }
  void move(const std::string& from, const std::string& to) {
    for (const char name : from) fs::rename(at(name), at(name) + ".moving");
    for (std::size_t i = 0; i < from.size(); ++i) fs::rename(at(from[i]) + ".moving", at(to[i]));
  }
  void wipe(char name) {
    fs::remove_all(at(name));
    fs::create_directory(at(name));
  }
  // The disk of each planned drive, or the error.
  std::string plan(const std::string& names, const DirectoryPools& pools = {}) {
    DriveSurvey survey{mounts_};
    const auto planned = plan_start(survey, paths(names), pools);
    if (!planned) return planned.error().detail;
    plan_ = planned->value();
    const node::Config config = parse_startup_files(plan_.files).value();
    absent_ = survey.absent_mounts(config);
    std::string disks;
    for (const node::DriveEntry& drive : config.drives) disks += drive.directory[base_.size() + 1];
    return disks;
  }

  std::string base_;
  drives::MountTable mounts_;
  std::uint64_t generation_ = 0;
  StartPlan plan_;
  std::vector<std::string> absent_;
};

TEST_F(StartPlanTest, every_arrangement_is_recognized_also_with_one_disk_replaced) {
  for (const std::string named : {"abc", "abx", "xyz"}) {
    std::string order = named;
    do {
      move("abc", order);
      EXPECT_EQ(plan(named), order);
      for (const char replaced : order) {
        move({replaced}, "r");
        wipe(replaced);
        EXPECT_EQ(plan(named), order) << "replaced: " << replaced;
        EXPECT_EQ(plan_.saved_on.empty(), replaced != order[0]);
        move("r", {replaced});  // fails if planning wrote to the empty directory
      }
      move(order, "abc");
    } while (std::ranges::next_permutation(order).found);
  }
}

TEST_F(StartPlanTest, drives_without_a_map_are_recognized) {
  for (const node::DriveEntry& drive : node::drives_of(stored_config()))
    fs::remove(drive.directory + "/drives.map");
  move("ac", "ca");
  EXPECT_EQ(plan("abc"), "cba");
  wipe('c');
  EXPECT_EQ(plan("abc"), "cba");
}

TEST_F(StartPlanTest, a_mistyped_directory_is_rejected_and_a_further_one_is_added) {
  EXPECT_THAT(plan("abx"), HasSubstr("Check the spelling"));
  EXPECT_THAT(plan("xbc"), HasSubstr(at('x') + " does not exist"));
  EXPECT_THAT(plan("bc"), HasSubstr("directory that contains predastore.toml"));
  EXPECT_EQ(plan("a"), "abc");
  EXPECT_EQ(plan("abcx"), "abcx");
  EXPECT_FALSE(fs::exists(at('x')));
}

TEST_F(StartPlanTest, foreign_and_copied_drives_are_rejected) {
  create("xy");
  EXPECT_THAT(plan("abcy"), HasSubstr("belong to different nodes"));
  fs::copy(at('b'), at('d'), fs::copy_options::recursive);
  EXPECT_THAT(plan("abcd"), HasSubstr("one of the two is a copy"));
  move("by", "yb");
  EXPECT_THAT(plan("a"), HasSubstr("belongs to cluster"));
}

TEST_F(StartPlanTest, a_disk_is_absent_only_if_both_its_mount_and_its_data_are_missing) {
  mounts_.mounted.erase(at('b'));
  wipe('c');
  EXPECT_EQ(plan("abc"), "abc");
  EXPECT_EQ(absent_, paths(""));
  wipe('b');
  EXPECT_EQ(plan("abc"), "abc");
  EXPECT_EQ(absent_, paths("b"));
}

TEST_F(StartPlanTest, fstab_reveals_an_absent_disk_that_no_map_knows) {
  add_drive_d();
  wipe('d');
  mounts_.expected = {at('d')};
  EXPECT_EQ(DriveSurvey{mounts_}.absent_mounts(stored_config()), paths("d"));
}

TEST_F(StartPlanTest, a_cluster_beneath_a_mount_point_is_ignored) {
  const NodeId original = stored_config().node_id;
  mounts_.mounted.erase(at('a'));
  wipe('a');
  create("a");
  ASSERT_EQ(plan("abc"), "abc");
  EXPECT_EQ(parse_startup_files(plan_.files)->node_id, original);
  EXPECT_THAT(plan_.home_problem, HasSubstr("nothing is mounted"));
}

TEST_F(StartPlanTest, a_rolled_back_disk_does_not_hide_an_added_drive) {
  fs::copy(at('a'), at('x'), fs::copy_options::recursive);
  fs::copy(at('b'), at('y'), fs::copy_options::recursive);
  add_drive_d();
  move("abxy", "xyab");
  EXPECT_EQ(plan("abc"), "abcd");
  wipe('a');
  EXPECT_EQ(plan("abc"), "abcd");
}

TEST_F(StartPlanTest, a_lost_home_is_not_restored_from_a_minority_of_drives) {
  wipe('a');
  wipe('b');
  EXPECT_THAT(plan("abc"), HasSubstr("only 1 of 3 drives"));
}

TEST_F(StartPlanTest, a_founder_needs_only_one_drive_if_another_node_has_the_metadata) {
  const node::Config config = stored_config();
  cluster::KnownMembers members{config.cluster_id, {}, {config.nodes[0], config.nodes[0]}};
  members.nodes[1].id = NodeId{config.node_id.value() + 1};
  drives::StartupFiles files = drives::load_home_files(at('a')).value();
  wipe('a');
  wipe('b');
  const auto plan_with_members = [&] {
    files.contents[drives::kMembersFile] = cluster::encode_known_members(members);
    EXPECT_TRUE(drives::save_files(files, at('c')));
    return plan("abc");
  };
  EXPECT_THAT(plan_with_members(), HasSubstr("only 1 of 3 drives"));
  members.growth = {7, 30};
  EXPECT_EQ(plan_with_members(), "abc");
}

TEST_F(StartPlanTest, a_configuration_whose_data_directory_changed_places_is_rejected) {
  const node::Config config = stored_config();
  move("ac", "ca");
  const Result<void> checked = DriveSurvey{mounts_}.check(config);
  ASSERT_FALSE(checked);
  EXPECT_THAT(checked.error().detail, HasSubstr("a data directory instead of a drive"));
}

TEST_F(StartPlanTest, a_directory_for_another_pool_is_added_but_replaces_no_drive) {
  const Pool hdd = Pool::parse("hdd").value();
  wipe('d');
  ASSERT_EQ(plan("abcd", {{at('d'), hdd}}), "abcd");
  EXPECT_EQ(parse_startup_files(plan_.files)->drives.back().pool, hdd);
  fs::remove_all(at('c'));
  EXPECT_THAT(plan("abd", {{at('d'), hdd}}), ::testing::HasSubstr("of pool default is missing"));
}

}  // namespace
}  // namespace predastore::procedures
