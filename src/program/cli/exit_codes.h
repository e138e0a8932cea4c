#pragma once

#include <string>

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

// Prints the message on standard error, and returns `code`.
int fail(int code, const std::string& message);

inline int reject_bucket_name(const std::string& name) {
  return fail(kExitUsage, "\"" + name + "\" is not a valid bucket name");
}

}  // namespace predastore::cli

// As PREDA_CHECK and PREDA_TRY, for commands: these print the error and return the exit code.
#define PREDA_EXIT_IMPL(code, tmp, ...) \
  auto tmp = (__VA_ARGS__);             \
  if (!tmp.has_value()) return fail(code, tmp.error().detail)
#define PREDA_TRY_EXIT_IMPL(code, tmp, decl, ...) \
  PREDA_EXIT_IMPL(code, tmp, __VA_ARGS__);        \
  decl = *std::move(tmp)
#define PREDA_CHECK_EXIT(code, ...) PREDA_EXIT_IMPL(code, PREDA_UNIQUE(preda_result_), __VA_ARGS__)
#define PREDA_TRY_EXIT(code, decl, ...) \
  PREDA_TRY_EXIT_IMPL(code, PREDA_UNIQUE(preda_result_), decl, __VA_ARGS__)
