#include "cli/mc/mc.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/build_name.h"
#include "base/parse.h"
#include "cli/exit_codes.h"
#include "cli/mc/session.h"
#include "cli/terminal.h"
#include "s3wire/query.h"

namespace predastore::cli::mc {
namespace {

constexpr std::string_view kGlobalFlags =
    "config-dir insecure quiet no-color disable-pager dp json debug";
constexpr std::string_view kValueFlags =
    "config-dir api path lookup region attr event prefix suffix user group access-key secret-key "
    "policy name description comment expiry expiry-duration id tags size hard count interval "
    "error-count older-than newer-than exclude storage-class expire-days noncurrent-expire-days "
    "noncurrent-expire-newer transition-days transition-tier noncurrent-transition-days "
    "noncurrent-transition-tier expiry-date size-lt size-gt lines";

std::vector<const CommandRow*> all_rows() {
  std::vector<const CommandRow*> rows;
  for (const auto table :
       {alias_commands(), bucket_commands(), anonymous_commands(), lifecycle_commands(),
        listing_commands(), object_commands(), admin_commands(), server_commands()}) {
    for (const CommandRow& row : table) rows.push_back(&row);
  }
  return rows;
}

std::string usage_of(const CommandRow& row) {
  std::string text = fmt::format("mc {} {}", row.names.substr(0, row.names.find(',')), row.usage);
  for (std::string_view rest = row.flags; !rest.empty();) {
    const std::string_view flag = take_until(rest, ' ');
    text += fmt::format(" [--{}{}]", flag, list_contains(kValueFlags, ' ', flag) ? " VALUE" : "");
  }
  return text;
}

std::string long_name(std::string_view flag) {
  const std::map<std::string_view, std::string_view> names{
      {"C", "config-dir"},
      {"q", "quiet"},
      {"p", "ignore-existing"},
      {"l", "with-lock"},
      {"r", "recursive"},
      {"u", "user"},
      {"g", "group"},
      {"a", "preserve"},
      {"c", "count"},
      {"x", "exit"},
      {"n", "lines"},
      {"f", "files"},
      {"events", "event"},
      {"sc", "storage-class"},
      {"expiry-days", "expire-days"},
      {"expired-object-delete-marker", "expire-delete-marker"},
      {"noncurrentversion-expiration-days", "noncurrent-expire-days"}};
  flag = strip(flag, "-");
  return std::string{names.contains(flag) ? names.at(flag) : flag};
}

// Flags may precede, interrupt or follow the command.
Result<Invocation> split_flags(const std::vector<std::string>& words) {
  Invocation split;
  const auto end = std::ranges::find(words, "--");
  for (auto word = words.begin(); word != end; ++word) {
    if (word->size() < 2 || !word->starts_with('-')) {
      split.arguments.push_back(*word);
      continue;
    }
    std::string_view value = *word;
    const std::string name = long_name(take_until(value, '='));
    if (!list_contains(kValueFlags, ' ', name)) {
      if (list_contains("false f 0", ' ', http::to_lower(value))) continue;
    } else if (word->find('=') == std::string::npos) {
      if (++word == end) return invalid("--" + name + " needs a value");
      value = *word;
    }
    std::string& stored = split.flags[name];
    stored = name == "exclude" ? fmt::format("{}{}\n", stored, value) : std::string{value};
  }
  if (end != words.end()) split.arguments.insert(split.arguments.end(), end + 1, words.end());
  return split;
}

// Removes the command's words from `arguments`.
Result<const CommandRow*> take_command(std::vector<std::string>& arguments, std::string& verb) {
  std::string name;
  std::string shown;  // ends with the first word that continues no command
  for (auto word = arguments.begin(); word != arguments.end() && shown == name; ++word) {
    name += *word;
    shown = name;
    for (const CommandRow* row : all_rows()) {
      if (list_contains(row->names, ',', name)) {
        verb = *word;
        arguments.erase(arguments.begin(), word + 1);
        return row;
      }
      if (fmt::format(",{}", row->names).find(fmt::format(",{} ", name)) != std::string::npos)
        shown = name + ' ';
    }
    name += ' ';
  }
  return invalid(fmt::format(
      "`mc {}` is not supported. This is Predastore's client for init scripts; `mc --help` lists "
      "its commands",
      strip(shown)));
}

bool fits_usage(std::string_view usage, std::size_t count) {
  const auto all = static_cast<std::size_t>(std::ranges::count(usage, ' ') + 1);
  const auto optional = static_cast<std::size_t>(std::ranges::count(usage, '['));
  return count + optional >= all && (count <= all || usage.find("...") != std::string_view::npos);
}

Result<void> execute(const std::vector<std::string>& words) {
  PREDA_TRY(const Invocation invocation, parse_invocation(words));
  Session session{invocation};
  Result<void> done = invocation.command->run(session);
  if (!done) session.print_error(done.error());
  return done;
}

}  // namespace

Result<Invocation> parse_invocation(const std::vector<std::string>& words) {
  PREDA_TRY(Invocation parsed, split_flags(words));
  PREDA_TRY(parsed.command, take_command(parsed.arguments, parsed.verb));
  const CommandRow& row = *parsed.command;
  for (const auto& [name, value] : parsed.flags) {
    if (!list_contains(kGlobalFlags, ' ', name) && !list_contains(row.flags, ' ', name))
      return invalid("a flag is not supported. Usage: " + usage_of(row));
  }
  if (!fits_usage(row.usage, parsed.arguments.size()))
    return invalid("wrong number of arguments. Usage: " + usage_of(row));
  return parsed;
}

std::optional<std::uint64_t> parse_byte_count(std::string_view text) {
  double count = 0;
  const auto parsed = std::from_chars(text.begin(), text.end(), count, std::chars_format::fixed);
  std::string unit = http::to_lower(strip({parsed.ptr, text.end()}));
  if (unit.ends_with('b')) unit.pop_back();
  if (!unit.empty()) {
    const std::size_t power = std::string_view{"kmgtp"}.find(unit.front());
    const bool is_binary = unit.substr(1) == "i";
    if (power == std::string_view::npos || (unit.size() > 1 && !is_binary)) return std::nullopt;
    for (std::size_t i = 0; i <= power; ++i) count *= is_binary ? 1024 : 1000;
  }
  if (parsed.ec == std::errc{} && count >= 0 && count < 9e18)
    return static_cast<std::uint64_t>(count);
  return std::nullopt;
}

std::optional<std::int64_t> parse_age_ms(std::string_view text) {
  const std::map<char, std::int64_t> units{
      {'s', 1}, {'m', 60}, {'h', 3600}, {'d', 86'400}, {'w', 604'800}};
  constexpr std::int64_t kSecondsMax = std::int64_t{1} << 32;
  std::int64_t seconds = 0;
  do {
    const std::size_t end = text.find_first_not_of("0123456789");
    const auto count = parse_integer<std::uint32_t>(text.substr(0, end));
    if (!count || end == std::string_view::npos || !units.contains(text[end])) return std::nullopt;
    seconds += *count * units.at(text[end]);
    if (seconds > kSecondsMax) return std::nullopt;
    text.remove_prefix(end + 1);
  } while (!text.empty());
  return seconds * 1000;
}

std::map<std::string, std::string> parse_tags(std::string_view text) {
  const auto decoded = [](std::string_view raw) {
    return s3::decode_query(raw).value_or(std::string{raw});
  };
  std::map<std::string, std::string> tags;
  while (!text.empty()) {
    std::string_view value = take_until(text, '&');
    const std::string key = decoded(take_until(value, '='));
    tags[key] = decoded(value);
  }
  return tags;
}

int run(const std::vector<std::string>& words) {
  if (words.empty() || list_contains("--help -h", ' ', words.back())) {
    fmt::print("Predastore's client for init scripts that were written for MinIO's mc.\n\n");
    for (const CommandRow* row : all_rows()) fmt::print("  {}\n", usage_of(*row));
    return words.empty() ? kExitFailed : kExitOk;
  }
  if (list_contains("--version -v", ' ', words.front())) {
    // PyArrow's tests parse the first line.
    fmt::print("mc version RELEASE.2025-01-17T23-25-50Z (compatible)\nmc of predastore {}\n",
               build_name());
    return kExitOk;
  }
  const Result<void> done = execute(words);
  if (done) return kExitOk;
  fmt::print(stderr, "mc: <ERROR> {}\n", printable_lines(done.error().detail));
  return kExitFailed;
}

}  // namespace predastore::cli::mc
