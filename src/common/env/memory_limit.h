#pragma once

#include <cstdint>
#include <string>

namespace predastore {

// The memory of the machine, or the lowest limit of this process's cgroup and its ancestors.
// 0: unknown. `root` is the directory that contains /proc and /sys.
std::uint64_t memory_limit_bytes(const std::string& root = "");

}  // namespace predastore
