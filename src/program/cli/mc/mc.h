#pragma once

#include <cstdint>
#include <map>
#include <optional>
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
std::span<const CommandRow> anonymous_commands();
std::span<const CommandRow> lifecycle_commands();
std::span<const CommandRow> listing_commands();
std::span<const CommandRow> object_commands();
std::span<const CommandRow> admin_commands();
std::span<const CommandRow> server_commands();

struct Invocation {
  const CommandRow* command = nullptr;
  std::string verb{};  // the last word of the command, as written
  std::vector<std::string> arguments{};
  std::map<std::string, std::string> flags{};  // by long name, without dashes
};

std::optional<std::uint64_t> parse_byte_count(std::string_view text);  // "1.5GB", "64Mi"
std::optional<std::int64_t> parse_age_ms(std::string_view text);       // "7d10h"
std::map<std::string, std::string> parse_tags(std::string_view text);  // "a=b&c=d"
// The XML document for the JSON of `mc ilm import`.
Result<std::string> lifecycle_from_json(std::string_view text);

// `words` follow the program's name. Errors never quote an argument, which may be a secret.
Result<Invocation> parse_invocation(const std::vector<std::string>& words);

// Returns the exit code, 0 or 1.
int run(const std::vector<std::string>& words);

}  // namespace predastore::cli::mc
