#include "env/disk_identity.h"

#include <gtest/gtest.h>
#include <sys/sysmacros.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <vector>

namespace predastore {
namespace {

// A sysfs tree with the disks sda to sdc, each with two partitions. As under Podman, it has no
// /dev/block.
class DiskIdentities : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(sysfs_.data()), nullptr);
    std::filesystem::create_directories(sysfs_ + "/class/block");
    for (const std::string name : {"sda", "sdb", "sdc"}) {
      add(name, sysfs_ + "/devices");
      for (const char* number : {"1", "2"})
        std::ofstream{add(name + number, path_of(name)) / "partition"} << number;
    }
  }
  void TearDown() override { std::filesystem::remove_all(sysfs_); }

  std::filesystem::path path_of(const std::string& name) const {
    return sysfs_ + "/class/block/" + name;
  }
  std::filesystem::path add(const std::string& name, const std::filesystem::path& parent) {
    const auto index = static_cast<unsigned>(numbers_.size());
    numbers_[name] = makedev(8, index);
    std::filesystem::path path = parent / name;
    for (const char* part : {"holders", "slaves", "dm"})
      std::filesystem::create_directories(path / part);
    const std::string number = "8:" + std::to_string(index);
    std::ofstream{path / "dev"} << number << '\n';
    std::filesystem::create_symlink(path, path_of(name));
    return path;
  }
  void add_volume(const std::string& name, const std::vector<std::string>& members) {
    std::ofstream{add(name, sysfs_ + "/devices") / "dm/name"} << "group-" << name << '\n';
    for (const std::string& member : members) {
      std::filesystem::create_symlink(path_of(member), path_of(name) / "slaves" / member);
      std::filesystem::create_symlink(path_of(name), path_of(member) / "holders" / name);
    }
  }
  DiskIdentity of(const std::string& name) const {
    return identify_source({numbers_.at(name), "ext4", "/dev/root"}, sysfs_);
  }

  std::string sysfs_ = ::testing::TempDir() + "sysfs-XXXXXX";
  std::map<std::string, std::uint64_t> numbers_;
};

TEST_F(DiskIdentities, partitions_and_volumes_share_their_disk_but_not_their_space) {
  add_volume("crypt", {"sda2"});
  add_volume("one", {"crypt"});
  add_volume("two", {"crypt"});
  for (const char* name : {"sda1", "one", "two"}) {
    EXPECT_EQ(of(name).disk, numbers_.at("sda")) << name;
    EXPECT_EQ(of(name).file_system, numbers_.at(name)) << name;
  }
  EXPECT_EQ(of("sdb1").disk, numbers_.at("sdb"));
}

TEST_F(DiskIdentities, overlapping_volumes_are_one_failure_domain) {
  add_volume("one", {"sda1", "sdb1"});
  add_volume("two", {"sdb1", "sdc1"});
  add_volume("three", {"sdc1"});
  EXPECT_EQ(of("two").disk, of("one").disk);
  EXPECT_EQ(of("three").disk, of("one").disk);
}

TEST_F(DiskIdentities, a_mirrored_system_partition_does_not_join_the_data_partitions) {
  add_volume("md0", {"sda1", "sdb1"});
  EXPECT_NE(of("sda2").disk, of("sdb2").disk);
}

TEST_F(DiskIdentities, btrfs_is_found_without_its_device_file) {
  add_volume("one", {"sdb2"});
  for (const char* name : {"/absent/sdb1", "/absent/mapper/group-one"})
    EXPECT_EQ(identify_source({40, "btrfs", name}, sysfs_).disk, numbers_.at("sdb")) << name;
  EXPECT_EQ(identify_source({40, "btrfs", "/absent/unknown"}, sysfs_).disk, 40U);
}

TEST_F(DiskIdentities, datasets_share_their_pool_and_memory_file_systems_nothing) {
  const auto mounted = [this](const char* id) {
    constexpr const char* kMounts =
        "31 1 0:41 / /tank rw shared:1 master:2 - zfs tank rw,xattr\n"
        "3 1 0:42 / /a\\040-\\040b rw - zfs tank/shares/b rw\n"
        "4 1 0:43 / /c rw - zfs tank2/c rw\n"
        "5 1 0:44 / /d rw - tmpfs disk rw\n"
        "6 1 0:45 / /e rw - tmpfs disk rw\n";
    return identify_source(find_mount_source(kMounts, id).value(), sysfs_);
  };
  EXPECT_EQ(mounted("3").disk, mounted("31").disk);
  EXPECT_EQ(mounted("3").file_system, mounted("31").file_system);
  EXPECT_NE(mounted("3").disk, mounted("4").disk);
  EXPECT_NE(mounted("5").disk, mounted("6").disk);
}

TEST_F(DiskIdentities, real_directories_are_identified) {
  EXPECT_NE(identify_disk(sysfs_).disk, identify_disk("/proc").disk);
  EXPECT_EQ(identify_disk(sysfs_).disk, identify_disk(sysfs_ + "/devices").disk);
  EXPECT_EQ(identify_disk(sysfs_ + "/absent").disk, 0U);
}

}  // namespace
}  // namespace predastore
