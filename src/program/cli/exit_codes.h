#pragma once

#include "base/result.h"

namespace predastore::cli {

// What the process tells its caller; docs/reference/command_line.md has the table for users.
inline constexpr int kExitOk = 0;
inline constexpr int kExitFailed = 1;
inline constexpr int kExitUsage = 2;
inline constexpr int kExitConfig = 3;
inline constexpr int kExitNotFound = 4;
inline constexpr int kExitUnreachable = 6;
inline constexpr int kExitDegraded = 10;
inline constexpr int kExitUnavailable = 11;

inline int exit_code_for(ErrorCode code) {
  if (code == ErrorCode::Unavailable) return kExitUnreachable;
  return code == ErrorCode::NotFound ? kExitNotFound : kExitFailed;
}

}  // namespace predastore::cli
