#include "cli/mc/mc.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/build_name.h"
#include "base/parse.h"
#include "cli/exit_codes.h"
#include "cli/mc/session.h"
#include "cli/terminal.h"

namespace predastore::cli::mc {
namespace {

constexpr std::string_view kGlobalFlags = "config-dir insecure quiet no-color disable-pager dp";
constexpr std::string_view kValueFlags =
    "config-dir api path lookup region attr event prefix suffix user group access-key secret-key "
    "policy name description";

std::vector<const CommandRow*> all_rows() {
  std::vector<const CommandRow*> rows;
  for (const auto table :
       {alias_commands(), bucket_commands(), object_commands(), admin_commands()}) {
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
      {"C", "config-dir"}, {"q", "quiet"},     {"p", "ignore-existing"},
      {"l", "with-lock"},  {"r", "recursive"}, {"u", "user"},
      {"g", "group"}};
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
      if (value == "false") continue;
    } else if (word->find('=') == std::string::npos) {
      if (++word == end) return invalid("--" + name + " needs a value");
      value = *word;
    }
    split.flags[name] = value;
  }
  if (end != words.end()) split.arguments.insert(split.arguments.end(), end + 1, words.end());
  return split;
}

// Removes the command's words from `arguments`.
Result<const CommandRow*> take_command(std::vector<std::string>& arguments) {
  std::string name;
  std::string shown;  // ends with the first word that continues no command
  for (auto word = arguments.begin(); word != arguments.end() && shown == name; ++word) {
    name += *word;
    shown = name;
    for (const CommandRow* row : all_rows()) {
      if (list_contains(row->names, ',', name)) {
        arguments.erase(arguments.begin(), word + 1);
        return row;
      }
      if (fmt::format(",{}", row->names).find(fmt::format(",{} ", name)) != std::string::npos)
        shown = name + ' ';
    }
    name += ' ';
  }
  // MinIO's current client ignores it, so running it could publish a bucket that is private today.
  if (shown == "policy")
    return invalid("`mc policy` is not supported. To publish a bucket, use `mc anonymous set`");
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
  return invocation.command->run(session);
}

}  // namespace

Result<Invocation> parse_invocation(const std::vector<std::string>& words) {
  PREDA_TRY(Invocation parsed, split_flags(words));
  PREDA_TRY(parsed.command, take_command(parsed.arguments));
  const CommandRow& row = *parsed.command;
  for (const auto& [name, value] : parsed.flags) {
    if (!list_contains(kGlobalFlags, ' ', name) && !list_contains(row.flags, ' ', name))
      return invalid("a flag is not supported. Usage: " + usage_of(row));
  }
  if (!fits_usage(row.usage, parsed.arguments.size()))
    return invalid("wrong number of arguments. Usage: " + usage_of(row));
  return parsed;
}

int run(const std::vector<std::string>& words) {
  if (words.empty() || list_contains("--help -h", ' ', words.back())) {
    fmt::print("Predastore's client for init scripts that were written for MinIO's mc.\n\n");
    for (const CommandRow* row : all_rows()) fmt::print("  {}\n", usage_of(*row));
    return words.empty() ? kExitFailed : kExitOk;
  }
  if (list_contains("--version -v", ' ', words.front())) {
    fmt::print("mc of predastore {}\n", build_name());
    return kExitOk;
  }
  const Result<void> done = execute(words);
  if (done) return kExitOk;
  fmt::print(stderr, "mc: <ERROR> {}\n", printable_lines(done.error().detail));
  return kExitFailed;
}

}  // namespace predastore::cli::mc
