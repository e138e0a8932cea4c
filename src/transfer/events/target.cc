#include "events/target.h"

#include <algorithm>

#include "base/json/codec.h"

namespace predastore::events {

// The stored form is {"version":1,"target":{...}}, with these names. A new member needs a feature
// level, because a node must not deliver with settings that it does not understand.
constexpr auto json_names(TargetType /*tag*/) {
  return std::to_array<std::string_view>({"webhook", "kafka", "nats", "amqp", "s3", "redis"});
}
constexpr auto json_names(MessageFormat /*tag*/) {
  return std::to_array<std::string_view>({"aws", "minio"});
}
BOOST_DESCRIBE_STRUCT(Target, (),
                      (name, type, url, format, accounts, user, password, token, signing_secret,
                       ca_pem, client_cert_pem, client_key_pem, batch, skip_statuses, concurrency,
                       timeout_seconds))

struct TargetRecord {
  static constexpr std::uint32_t kVersion = 1;
  std::uint32_t version = 0;
  Target target{};
};
BOOST_DESCRIBE_STRUCT(TargetRecord, (), (version, target))

std::string Target::encode() const {
  return encode_json(TargetRecord{TargetRecord::kVersion, *this});
}

std::optional<Target> Target::decode(std::string_view text) {
  TargetRecord record;
  if (!decode_json(text, record, {.is_strict = true}) || record.version != TargetRecord::kVersion)
    return std::nullopt;
  return std::move(record.target);
}

std::string_view name_of(TargetType type) {
  return json_names(type).at(static_cast<std::size_t>(type));
}

std::string qualified_name(std::string_view name, std::string_view type) {
  return std::string{name}.append(".").append(type);
}

bool allows_account(const Target& target, std::string_view account_id) {
  return std::ranges::any_of(target.accounts, [account_id](const std::string& allowed) {
    return allowed == "*" || allowed == account_id;
  });
}

}  // namespace predastore::events
