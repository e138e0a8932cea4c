#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "config/config.h"

namespace predastore::drives {

// Whether a directory can be a new drive of a node, looked at before the node hears of it: a
// configuration that names a foreign directory would keep the node from starting. Makes the
// directory if it is not there, and gives it to the node's user. Refusals say why: other files, a
// drive of another node, a mount point without its file system, a place within another drive.
Result<void> prepare_drive(const node::Config& config, const std::string& path);
// The same checks, without any change.
Result<void> check_new_drive(const node::Config& config, const std::string& path);
// The warning for a drive whose directory had to be created. A typing error cannot be told from a
// new subdirectory of a mounted disk, so it is not rejected.
std::string created_drive_warning(const std::string& path);
// InvalidArgument if the reserve would leave no space for a shard file. 0 is no limit.
Result<void> check_drive_capacity(std::uint64_t capacity_bytes);
// Conflict if the absolute `path` is beneath a mount point of /etc/fstab where nothing is mounted.
Result<void> check_fstab(const std::string& path);

// An entry that file systems, NAS systems or desktops create, or that an interrupted write left.
bool is_ignored_entry(std::string_view name);
// Missing, or empty except for ignored entries and the names in `expected`.
bool is_unused(const std::string& directory, const std::vector<std::string>& expected = {});
// For the error about a directory that is not unused: ", such as NAME", or empty if it is
// unreadable.
std::string example_of_other_files(const std::string& directory,
                                   const std::vector<std::string>& expected = {});
// Whether both are the same directory, however they are written.
bool is_same_place(const std::string& left, const std::string& right);

}  // namespace predastore::drives
