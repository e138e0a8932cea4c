#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cli/server/variables.h"

// Files and values of the access commands. Errors are InvalidArgument, and contain no secret.
namespace predastore::cli {

// Reads at most 1 MiB; "-" is standard input. Removes a byte order mark and trailing white space,
// and converts line endings to LF.
Result<std::string> load_input(const std::string& path);
bool can_read_again(const std::string& path);
// Rejects standard input and pipes, which could block.
Result<std::string> load_regular_input(const std::string& path);
// Also accepts NAME_FILE. Fails if the variable is unset or empty.
Result<std::string> load_secret_variable(Variables& variables, const std::string& name);

// Milliseconds since 1970, from a date, a date and time, or a duration such as 30d after `now_ms`.
// Without `now_ms`, durations are rejected and past dates are accepted. "never" is 0.
Result<std::int64_t> parse_expiry(std::string_view text, std::optional<std::int64_t> now_ms);

}  // namespace predastore::cli
