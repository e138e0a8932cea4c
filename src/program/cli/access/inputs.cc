#include "cli/access/inputs.h"

#include <fmt/format.h>

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <system_error>

#include "access/policy/date.h"
#include "base/lifetime.h"
#include "base/parse.h"
#include "config/config.h"

namespace predastore::cli {
namespace {

constexpr std::size_t kInputMaxBytes = std::size_t{1} << 20;

std::string normalized_text(std::string_view raw) {
  if (constexpr std::string_view kMark = "\xef\xbb\xbf"; raw.starts_with(kMark))
    raw.remove_prefix(kMark.size());
  raw = raw.substr(0, raw.find_last_not_of(" \t\r\n") + 1);
  std::string text;
  for (; !raw.empty(); raw.remove_prefix(1)) {
    if (!raw.starts_with("\r\n")) text += raw.front() == '\r' ? '\n' : raw.front();
  }
  return text;
}

}  // namespace

Result<std::string> load_input(const std::string& path) {
  const auto unreadable = [&](std::string_view reason) {
    return make_error(ErrorCode::InvalidArgument, fmt::format("cannot read {}: {}", path, reason));
  };
  std::string raw(kInputMaxBytes + 1, '\0');
  std::ifstream file;
  if (path != "-") file.open(path, std::ios::binary);
  std::istream& stream = path == "-" ? std::cin : file;
  stream.read(raw.data(), std::ssize(raw));
  if (stream.good()) return unreadable("the file is larger than 1 MiB");
  if (stream.bad() || !stream.eof()) return unreadable(std::generic_category().message(errno));
  raw.resize(static_cast<std::size_t>(stream.gcount()));
  if (const auto problem = node::encoding_problem(raw); !problem.empty())
    return unreadable(problem);
  return normalized_text(raw);
}

bool can_read_again(const std::string& path) {
  std::error_code ignored;
  return path != "-" && std::filesystem::is_regular_file(path, ignored);
}

Result<std::string> load_regular_input(const std::string& path) {
  if (can_read_again(path)) return load_input(path);
  return make_error(ErrorCode::InvalidArgument,
                    fmt::format("cannot read {}: it is missing, or not a regular file", path));
}

Result<std::string> load_secret_variable(Variables& variables, const std::string& name) {
  PREDA_TRY(const NamedValue value, variables.load({name.c_str()}));
  if (value.text.empty()) return value.invalid("the environment variable is not set");
  return value.text;
}

Result<std::int64_t> parse_expiry(std::string_view text, std::optional<std::int64_t> now_ms) {
  if (text == "never") return 0;
  std::int64_t expires_ms = 0;
  if (const auto lifetime = parse_lifetime(text); lifetime && now_ms)
    expires_ms = *now_ms + lifetime->count();
  else if (text.size() >= std::string_view{"2030-01-31"}.size())  // "3600" is not meant as a year
    expires_ms = static_cast<std::int64_t>(access::policy::parse_iso_date(text).value_or(0) * 1000);
  if (expires_ms > now_ms.value_or(0)) return expires_ms;
  return make_error(
      ErrorCode::InvalidArgument,
      fmt::format("invalid expiry \"{}\". Use {} date such as 2030-01-31 or 2030-01-31T12:00:00Z",
                  text, now_ms ? "a duration such as 12h or 30d, or a future" : "a"));
}

}  // namespace predastore::cli
