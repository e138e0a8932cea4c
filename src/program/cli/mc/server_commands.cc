#include <fmt/ranges.h>

#include <array>

#include "base/parse.h"
#include "base/size_text.h"
#include "cli/mc/admin_call.h"

namespace predastore::cli::mc {
namespace {

Result<void> show_server(Session& session) {
  PREDA_TRY(const json::object info, call_admin(session, {"GET", "info"}));
  std::vector<std::string> lines;
  for (const json::value& node : items_at(info, "/servers")) {
    lines.push_back(fmt::format("{}: {}", text_at(node, "endpoint"), text_at(node, "state")));
    lines.push_back(
        fmt::format("   Uptime: {} seconds", json::serialize(value_at(node, "/uptime"))));
    lines.push_back("   Version: " + text_at(node, "version"));
  }
  const auto drives_of = [&info](const char* pointer) {
    const std::string count = json::serialize(value_at(info, pointer));
    return count + (count == "1" ? " drive" : " drives");
  };
  lines.push_back(fmt::format("{} online, {} offline", drives_of("/backend/onlineDisks"),
                              drives_of("/backend/offlineDisks")));
  return session.print(lines, {{"info", info}});
}

Result<void> change_config(Session& session) {
  if (!session.arguments[1].starts_with("notify_") && !session.arguments[1].starts_with("api"))
    return invalid("this subsystem is not supported. See `predastore cluster set --help`");
  const bool sets = session.verb == "set";
  AdminCall call{sets ? "PUT" : "DELETE", sets ? "set-config-kv" : "del-config-kv"};
  call.body =
      fmt::format("{}", fmt::join(session.arguments.begin() + 1, session.arguments.end(), " "));
  call.is_secret = true;
  PREDA_CHECK(call_admin(session, std::move(call)));
  return session.print_line({}, "Successfully applied new settings.");
}

// The server reveals only which targets exist.
Result<void> show_config(Session& session) {
  const std::string& wanted = session.arguments[1];
  if (!wanted.starts_with("notify_")) return invalid("only notification targets can be shown");
  PREDA_TRY(const json::object info, call_admin(session, {"GET", "info"}));
  std::vector<std::string> lines;
  for (const std::string& arn : texts_at(info, "/sqsARN")) {
    std::string_view type = arn;
    std::string_view name;
    for (int field = 0; field < 5; ++field) name = take_until(type, ':');  // arn:minio:sqs::NAME
    const std::string target = fmt::format("notify_{}:{}", type, name);
    if (target == wanted || target.starts_with(wanted + ':'))
      lines.push_back(target + " enable=on");
  }
  if (lines.empty() && wanted.find(':') != std::string::npos)
    return invalid("there is no such target");
  return session.print(lines, {{"config", json::array(lines.begin(), lines.end())}});
}

Result<void> restart_server(Session& session) {
  AdminCall call{"POST", "service"};
  call.query.emplace("action", "restart");
  PREDA_CHECK(call_admin(session, std::move(call)));
  return session.print_line({}, "The settings of `{}` are in effect.", session.arguments[0]);
}

Result<void> run_quota(Session& session) {
  PREDA_TRY(const Remote target, session.whole_bucket(session.arguments[0]));
  const s3client::Fields query{{"bucket", target.bucket}};
  const bool sets = session.verb == "set" || session.has("hard");
  if (!sets && session.verb != "clear" && !session.has("clear")) {
    PREDA_TRY(json::object stored,
              call_admin(session, {"GET", "get-bucket-quota", nullptr, query}));
    const auto bytes = parse_integer<std::uint64_t>(json::serialize(stored["quota"])).value_or(0);
    return session.print_line({{"bucket", target.bucket}, {"quota", bytes}},
                              "Bucket `{}` has {} quota of {}", target.bucket,
                              text_at(stored, "quotatype"), size_text(bytes));
  }
  const auto bytes = parse_byte_count(sets ? session.flag("size") + session.flag("hard") : "0");
  if (!bytes) return invalid("specify the quota, as in --size 10GiB");
  const json::object fields{{"quota", *bytes}, {"size", *bytes}, {"quotatype", "hard"}};
  PREDA_CHECK(
      call_admin(session, {"PUT", "set-bucket-quota", nullptr, query, json::serialize(fields)}));
  if (!sets)
    return session.print_line({}, "Successfully cleared bucket quota configured on `{}`",
                              target.bucket);
  return session.print_line(fields, "Successfully set bucket quota of {} on `{}`",
                            size_text(*bytes), target.bucket);
}

}  // namespace

std::span<const CommandRow> server_commands() {
  static constexpr auto kRows = std::to_array<CommandRow>({
      {"admin info", "ALIAS", show_server},
      {"admin config set", "ALIAS SUBSYSTEM [KEY=VALUE...]", change_config},
      {"admin config reset", "ALIAS SUBSYSTEM", change_config},
      {"admin config get", "ALIAS notify_TYPE:NAME", show_config},
      {"admin service restart", "ALIAS", restart_server, "wait"},
      {"quota set", "ALIAS/BUCKET", run_quota, "size"},
      {"quota info", "ALIAS/BUCKET", run_quota},
      {"quota clear", "ALIAS/BUCKET", run_quota},
      {"admin bucket quota", "ALIAS/BUCKET", run_quota, "hard clear"},
  });
  return kRows;
}

}  // namespace predastore::cli::mc
