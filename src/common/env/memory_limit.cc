#include "env/memory_limit.h"

#include <algorithm>
#include <fstream>
#include <limits>

namespace predastore {
namespace {

constexpr std::uint64_t kNoMemoryLimit = std::numeric_limits<std::uint64_t>::max();

// The file may be missing or contain "max".
std::uint64_t memory_limit_in(const std::string& path) {
  std::ifstream file(path);
  std::uint64_t bytes = 0;
  return file >> bytes ? bytes : kNoMemoryLimit;
}

// A container may see its own cgroup as the root.
std::uint64_t lowest_memory_limit(const std::string& mount, std::string group,
                                  const std::string& file) {
  std::uint64_t lowest = memory_limit_in(mount + file);
  for (; group.size() > 1 && group.front() == '/'; group.erase(group.rfind('/'))) {
    std::string path = mount;
    path.append(group).append(file);
    lowest = std::min(lowest, memory_limit_in(path));
  }
  return lowest;
}

std::uint64_t machine_memory_bytes(const std::string& root) {
  std::ifstream file(root + "/proc/meminfo");
  std::string name;
  std::uint64_t kib = 0;
  return file >> name >> kib && name == "MemTotal:" ? kib * 1024 : kNoMemoryLimit;
}

}  // namespace

std::uint64_t memory_limit_bytes(const std::string& root) {
  std::uint64_t lowest = machine_memory_bytes(root);
  const std::string mount = root + "/sys/fs/cgroup";
  std::ifstream groups(root + "/proc/self/cgroup");
  // "0::/a/b" in cgroup v2, "4:memory:/a/b" in v1.
  for (std::string line; std::getline(groups, line);) {
    if (line.starts_with("0::")) {
      const std::string group = line.substr(3);
      lowest = std::min({lowest, lowest_memory_limit(mount, group, "/memory.max"),
                         lowest_memory_limit(mount, group, "/memory.high")});
    } else if (const std::size_t at = line.find(":memory:"); at != std::string::npos) {
      const std::string group = line.substr(at + 8);
      lowest =
          std::min(lowest, lowest_memory_limit(mount + "/memory", group, "/memory.limit_in_bytes"));
    }
  }
  return lowest == kNoMemoryLimit ? 0 : lowest;
}

}  // namespace predastore
