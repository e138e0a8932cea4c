#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace predastore::node {

// The mount point of /etc/fstab in which `path` lies, when nothing is mounted there: what is
// written would go beneath it, and vanish when it is. `mountinfo` is the text of
// /proc/self/mountinfo, and `path` is absolute and normal.
std::optional<std::string> unmounted_point(std::string_view path, std::string_view fstab,
                                           std::string_view mountinfo);
// Of this machine.
std::optional<std::string> unmounted_point(std::string_view path);

}  // namespace predastore::node
