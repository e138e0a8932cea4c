#pragma once

#include <string>

#include "shard/drives/drive_set.h"

namespace predastore::shard {

// The DriveInfo::problem of a working drive whose path had another drive before. It matters only
// when data is lost, because that drive may still exist. Nodes compare this text.
inline constexpr const char* kReplacesDrive = "replaces an earlier drive";

inline bool replaces_earlier_drive(const DriveInfo& drive) {
  return drive.problem == kReplacesDrive;
}

// Likewise, of a drive that failed to open.
inline constexpr const char* kOutOfSpace =
    "its file system is full. Free some space, and the drive returns without a restart";

inline bool is_out_of_space(const DriveInfo& drive) { return drive.problem == kOutOfSpace; }

inline std::string fault_of(const DriveInfo& drive) {
  return replaces_earlier_drive(drive) ? std::string{} : drive.problem;
}

}  // namespace predastore::shard
