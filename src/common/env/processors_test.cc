#include "env/processors.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace predastore {
namespace {

class Processors : public ::testing::Test {
 protected:
  Processors() {
    std::string name = std::filesystem::temp_directory_path() / "predastore-processors-XXXXXX";
    root_ = ::mkdtemp(name.data());
  }
  ~Processors() override { std::filesystem::remove_all(root_); }
  void write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text << "\n";
  }
  std::string root_;
};

TEST_F(Processors, the_lowest_quota_of_all_groups_above_counts) {
  EXPECT_EQ(processor_quota(root_), 0U);
  write("/proc/self/cgroup", "0::/machine/node");
  EXPECT_EQ(processor_quota(root_), 0U);
  write("/sys/fs/cgroup/machine/node/cpu.max", "max 100000");
  EXPECT_EQ(processor_quota(root_), 0U);
  write("/sys/fs/cgroup/machine/cpu.max", "350000 100000");
  EXPECT_EQ(processor_quota(root_), 4U);
  write("/sys/fs/cgroup/machine/node/cpu.max", "20000 100000");
  EXPECT_EQ(processor_quota(root_), 1U);
}

TEST_F(Processors, control_groups_of_the_first_version_are_known) {
  write("/proc/self/cgroup", "5:memory:/box\n4:cpu,cpuacct:/box\n1:name=systemd:/other");
  write("/sys/fs/cgroup/cpu/box/cpu.cfs_quota_us", "-1");
  write("/sys/fs/cgroup/cpu/box/cpu.cfs_period_us", "100000");
  EXPECT_EQ(processor_quota(root_), 0U);
  write("/sys/fs/cgroup/cpu/box/cpu.cfs_quota_us", "200000");
  EXPECT_EQ(processor_quota(root_), 2U);
}

TEST_F(Processors, a_container_sees_its_group_as_the_root) {
  write("/proc/self/cgroup", "0::/not/visible/here");
  write("/sys/fs/cgroup/cpu.max", "800000 100000");
  EXPECT_EQ(processor_quota(root_), 8U);
  EXPECT_GE(usable_processors(), 1U);
}

}  // namespace
}  // namespace predastore
