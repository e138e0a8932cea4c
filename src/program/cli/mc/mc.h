#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

// The `mc` of the -minio image: docs/reference/minio.md.
namespace predastore::cli::mc {

class Session;

struct CommandRow {
  std::string_view names;  // spellings, separated by commas
  std::string_view usage;  // the arguments, with [OPTIONAL] and REPEATED... ones
  Result<void> (*run)(Session&);
  std::string_view flags{};
};
std::span<const CommandRow> alias_commands();
std::span<const CommandRow> bucket_commands();
std::span<const CommandRow> object_commands();
std::span<const CommandRow> admin_commands();

struct Invocation {
  const CommandRow* command = nullptr;
  std::vector<std::string> arguments{};
  std::map<std::string, std::string> flags{};  // by long name, without dashes
};

// `words` follow the program's name. Errors never quote an argument, which may be a secret.
Result<Invocation> parse_invocation(const std::vector<std::string>& words);

// Returns the exit code, 0 or 1.
int run(const std::vector<std::string>& words);

}  // namespace predastore::cli::mc
