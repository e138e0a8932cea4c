#pragma once

#include <cstddef>
#include <string>

namespace predastore {

// How many processors this process may keep busy: those of its affinity, or fewer where its control
// group, or one above it, has a quota. At least one.
std::size_t usable_processors();

// What the quotas allow, rounded up; 0: there is none. `root` is where /proc and /sys are.
std::size_t processor_quota(const std::string& root);

}  // namespace predastore
