#include "env/memory_limit.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace predastore {
namespace {

class MemoryLimit : public ::testing::Test {
 protected:
  MemoryLimit() {
    std::string name = std::filesystem::temp_directory_path() / "predastore-memory-XXXXXX";
    root_ = ::mkdtemp(name.data());
  }
  ~MemoryLimit() override { std::filesystem::remove_all(root_); }
  void write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text << "\n";
  }
  std::string root_;
};

TEST_F(MemoryLimit, is_the_lowest_of_the_machine_and_all_enclosing_cgroups) {
  EXPECT_EQ(memory_limit_bytes(root_), 0U);
  write("/proc/meminfo", "MemTotal:    1000 kB\nMemFree:    10 kB");
  write("/proc/self/cgroup", "0::/machine/node");
  write("/sys/fs/cgroup/machine/node/memory.max", "max");
  EXPECT_EQ(memory_limit_bytes(root_), 1'024'000U);
  write("/sys/fs/cgroup/machine/memory.max", "500000");
  EXPECT_EQ(memory_limit_bytes(root_), 500'000U);
  write("/sys/fs/cgroup/machine/node/memory.high", "400000");
  EXPECT_EQ(memory_limit_bytes(root_), 400'000U);
}

TEST_F(MemoryLimit, is_found_in_a_container_with_cgroup_v1) {
  write("/proc/self/cgroup", "5:memory:/not/visible\n4:cpu,cpuacct:/box");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "300000");
  EXPECT_EQ(memory_limit_bytes(root_), 300'000U);
}

}  // namespace
}  // namespace predastore
