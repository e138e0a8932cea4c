#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

namespace predastore {

struct KernelVersion {
  int major = 0;
  int minor = 0;
  int patch = 0;
  auto operator<=>(const KernelVersion&) const = default;
};

// From the release and the version of uname(2). Debian's release ends in a number of its own
// ("6.1.0-13-amd64"); the patch level is in the version ("... Debian 6.1.55-1 ...").
KernelVersion parse_kernel(std::string_view release, std::string_view version);
const KernelVersion& this_kernel();

// From Linux 5.5 on, ext4 answers a write with O_DSYNC that makes a file longer before the new
// length is durable; 6.7 and 6.1.65 have the correction. Elsewhere it can be trusted.
bool has_durable_writes(const KernelVersion& kernel);
// Why io_uring must not be used: it hangs from 5.11 to 5.15.2, and where a file system is frozen on
// kernels without the correction of November 2024.
std::optional<std::string> io_uring_problem(const KernelVersion& kernel);

}  // namespace predastore
