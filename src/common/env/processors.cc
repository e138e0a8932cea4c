#include "env/processors.h"

#include <sched.h>

#include <algorithm>
#include <cmath>
#include <fstream>
#include <limits>

namespace predastore {
namespace {

constexpr double kNoQuota = std::numeric_limits<double>::infinity();

double number_in(const std::string& path) {
  std::ifstream file(path);
  double number = -1;
  return file >> number ? number : -1;
}

// Of the second version: "max 100000" or "150000 100000".
double quota_in(const std::string& directory) {
  std::ifstream file(directory + "/cpu.max");
  double time_us = 0;
  double period_us = 0;
  if (file >> time_us >> period_us && period_us > 0) return time_us / period_us;
  time_us = number_in(directory + "/cpu.cfs_quota_us");
  period_us = number_in(directory + "/cpu.cfs_period_us");
  return time_us > 0 && period_us > 0 ? time_us / period_us : kNoQuota;
}

// Of the group and of all above it. A container may see its own group as the root.
double lowest_quota(const std::string& mount, std::string group) {
  double lowest = quota_in(mount);
  while (group.size() > 1) {
    lowest = std::min(lowest, quota_in(mount + group));
    group.erase(group.rfind('/'));
  }
  return lowest;
}

}  // namespace

std::size_t processor_quota(const std::string& root) {
  double lowest = kNoQuota;
  std::ifstream groups(root + "/proc/self/cgroup");
  // "0::/a/b", or of the first version "4:cpu,cpuacct:/a/b"
  for (std::string line; std::getline(groups, line);) {
    const std::size_t begin = line.find(':');
    const std::size_t end = line.find(':', begin + 1);
    if (begin == std::string::npos || end == std::string::npos) continue;
    const std::string kinds = "," + line.substr(begin + 1, end - begin - 1) + ",";
    const std::string mount = root + "/sys/fs/cgroup";
    if (kinds == ",,") lowest = std::min(lowest, lowest_quota(mount, line.substr(end + 1)));
    if (kinds.find(",cpu,") != std::string::npos)
      lowest = std::min(lowest, lowest_quota(mount + "/cpu", line.substr(end + 1)));
  }
  return lowest == kNoQuota ? 0 : static_cast<std::size_t>(std::ceil(lowest));
}

std::size_t usable_processors() {
  cpu_set_t affinity;
  CPU_ZERO(&affinity);
  std::size_t count = 1;
  if (::sched_getaffinity(0, sizeof affinity, &affinity) == 0)
    count = static_cast<std::size_t>(std::max(1, CPU_COUNT(&affinity)));
  const std::size_t quota = processor_quota("");
  return quota == 0 ? count : std::min(count, quota);
}

}  // namespace predastore
