#include "minio_admin/config_line.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/parse.h"
#include "events/target_checks.h"

namespace predastore::minio_admin {
namespace {

Error invalid_config(std::string reason) {
  return make_error(ErrorCode::InvalidArgument, std::move(reason));
}

bool starts_with_config_key(std::string_view text) {
  const std::size_t end = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_");
  return end != 0 && end != text.npos && text[end] == '=';
}

// The shell has usually removed the quotes, so a value extends to the next key.
Result<std::string_view> take_config_value(std::string_view& rest) {
  if (rest.starts_with('"') || rest.starts_with('\'')) {
    const char quote = rest.front();
    rest.remove_prefix(1);
    if (rest.find(quote) == rest.npos) return invalid_config("a value has no closing quote");
    return take_until(rest, quote);
  }
  const std::string_view start = rest;
  take_until(rest, ' ');
  while (!rest.empty() && !starts_with_config_key(rest)) take_until(rest, ' ');
  return strip(start.substr(0, start.size() - rest.size()));
}

Result<void> add_config_value(ConfigLine& line, std::string_view key, std::string_view value) {
  if (key == "enable") {
    const std::optional<bool> is_on = admin::parse_minio_switch(value);
    if (value.empty() || !is_on.has_value()) return invalid_config("enable: must be on or off");
    line.is_enabled = *is_on;
    return {};
  }
  const std::vector<std::string> keys = line.type->keys();
  if (std::ranges::count(keys, key) == 0)
    return invalid_config(fmt::format("a key is unknown. Use enable, {}", fmt::join(keys, ", ")));
  if (!list_contains(line.type->files, ' ', key))
    line.values[std::string{key}] = value;
  else if (!value.empty())
    return invalid_config(
        fmt::format("{}: a request cannot read the server's files. Pass certificates to "
                    "`predastore target create`",
                    key));
  return {};
}

}  // namespace

Result<ConfigLine> parse_config_line(std::string_view text) {
  text = strip(text);
  if (text.find('\n') != text.npos) return invalid_config("specify one target, on one line");
  std::string_view name = take_until(text, ' ');
  const std::string_view subsystem = take_until(name, ':');
  ConfigLine line{.name = std::string{name.empty() ? "_" : name}};
  for (const admin::MinioTargetType& type : admin::minio_target_types()) {
    if (subsystem == fmt::format("notify_{}", type.name)) line.type = &type;
  }
  if (line.type == nullptr)
    return make_error(
        ErrorCode::Unsupported,
        "Predastore supports only notify_webhook, notify_kafka, notify_nats, notify_amqp, "
        "notify_redis and api cors_allow_origin. For other settings, see `predastore cluster set "
        "--help`");
  PREDA_CHECK(events::check_target_name(line.name));
  for (text = strip(text); !text.empty(); text = strip(text)) {
    if (!starts_with_config_key(text)) return invalid_config("specify each setting as KEY=VALUE");
    const std::string_view key = take_until(text, '=');
    PREDA_TRY(const std::string_view value, take_config_value(text));
    PREDA_CHECK(add_config_value(line, key, value));
  }
  return line;
}

std::optional<std::vector<std::string>> parse_cors_line(std::string_view text) {
  text = strip(text);
  if (take_until(text, '=') != "api cors_allow_origin") return std::nullopt;
  Result<std::string_view> list = take_config_value(text);
  if (!list || list->empty() || !text.empty()) return std::nullopt;
  std::vector<std::string> origins;
  while (!list->empty()) origins.emplace_back(strip(take_until(*list, ',')));
  return origins;
}

}  // namespace predastore::minio_admin
