#include "admin/targets/minio_target.h"

#include <fmt/format.h>

#include <array>

#include "base/parse.h"
#include "events/target.h"
#include "http/message.h"
#include "s3wire/query.h"

namespace predastore::admin {
namespace {

std::optional<std::string> find_value(const MinioValues& values, std::string_view key) {
  const auto found = values.find(key);
  return found == values.end() ? std::nullopt : std::optional{found->second};
}

std::string value_text(const MinioValues& values, std::string_view key) {
  return find_value(values, key).value_or("");
}

std::string encoded_value(const MinioValues& values, std::string_view key) {
  return s3::encode_uri(value_text(values, key), false);
}

bool is_on(const MinioValues& values, std::string_view key) {
  return parse_minio_switch(value_text(values, key)).value_or(false);
}

Error invalid_value(std::string_view key, std::string_view reason) {
  return make_error(ErrorCode::InvalidArgument, fmt::format("{}: {}", key, reason));
}

void add_url_parameter(std::string& url, std::string_view name, std::string_view value) {
  if (value.empty()) return;
  url += fmt::format("{}{}={}", url.find('?') == url.npos ? '?' : '&', name,
                     s3::encode_uri(value, false));
}

Result<std::string> broker_url(std::string_view scheme, const MinioValues& values,
                               std::string_view address_key, const std::string& path) {
  const std::string addresses = value_text(values, address_key);
  if (addresses.find_first_of("/?@") != addresses.npos)
    return invalid_value(address_key, "must be HOST:PORT");
  std::string_view rest = addresses;
  std::string url = fmt::format("{}://{}/{}", scheme, strip(take_until(rest, ',')), path);
  while (!rest.empty()) add_url_parameter(url, "broker", strip(take_until(rest, ',')));
  return url;
}

Result<api::TargetSettings> translate_webhook(const MinioValues& values) {
  if (!value_text(values, "endpoint").starts_with("http"))
    return invalid_value("endpoint", "must be an http:// or https:// URL");
  return api::TargetSettings{.url = find_value(values, "endpoint"),
                             .token = find_value(values, "auth_token"),
                             .client_cert = find_value(values, "client_cert"),
                             .client_key = find_value(values, "client_key")};
}

Result<api::TargetSettings> translate_kafka(const MinioValues& values) {
  api::TargetSettings settings;
  const bool uses_tls = is_on(values, "tls");
  PREDA_TRY(std::string url, broker_url(uses_tls ? "kafka+tls" : "kafka", values, "brokers",
                                        encoded_value(values, "topic")));
  if (uses_tls) {
    const std::string prefix = values.contains("client_tls_cert") ? "client_tls_" : "tls_client_";
    settings.client_cert = find_value(values, prefix + "cert");
    settings.client_key = find_value(values, prefix + "key");
  }
  if (is_on(values, "sasl")) {
    settings.user = find_value(values, "sasl_username");
    settings.password = find_value(values, "sasl_password");
    std::string mechanism = http::to_lower(value_text(values, "sasl_mechanism"));
    if (mechanism.starts_with("sha")) mechanism = fmt::format("scram-sha-{}", mechanism.substr(3));
    add_url_parameter(url, "sasl", mechanism.empty() ? "plain" : mechanism);
  } else if (values.contains("sasl")) {
    settings.user.emplace();
    settings.password.emplace();
  }
  add_url_parameter(url, "create_topic", "on");
  settings.url = std::move(url);
  return settings;
}

Result<api::TargetSettings> translate_nats(const MinioValues& values) {
  if (is_on(values, "streaming"))
    return invalid_value("streaming", "NATS Streaming is not supported. Use JetStream");
  api::TargetSettings settings{.user = find_value(values, "username"),
                               .password = find_value(values, "password"),
                               .token = find_value(values, "token"),
                               .ca = find_value(values, "cert_authority"),
                               .client_cert = find_value(values, "client_cert"),
                               .client_key = find_value(values, "client_key")};
  const bool uses_tls = is_on(values, "tls") || settings.ca || settings.client_cert;
  PREDA_TRY(std::string url, broker_url(uses_tls ? "nats+tls" : "nats", values, "address",
                                        encoded_value(values, "subject")));
  if (!is_on(values, "jetstream")) add_url_parameter(url, "jetstream", "off");
  settings.url = std::move(url);
  return settings;
}

// The exchange gets the same properties as from MinIO, or the consumers' declarations would fail.
Result<api::TargetSettings> translate_amqp(const MinioValues& values) {
  if (is_on(values, "internal"))
    return invalid_value("internal", "clients cannot publish to an internal exchange");
  std::string url = value_text(values, "url");
  if (!url.starts_with("amqp")) return invalid_value("url", "must be an amqp:// or amqps:// URL");
  api::TargetSettings settings;
  if (url.find('@') == url.npos) settings.user = settings.password = "guest";
  add_url_parameter(url, "exchange", value_text(values, "exchange"));
  add_url_parameter(url, "routing_key", value_text(values, "routing_key"));
  if (!value_text(values, "exchange").empty() && !value_text(values, "exchange_type").empty()) {
    add_url_parameter(url, "exchange_type", value_text(values, "exchange_type"));
    if (!is_on(values, "durable")) add_url_parameter(url, "durable", "off");
    if (is_on(values, "auto_deleted")) add_url_parameter(url, "auto_delete", "on");
  }
  settings.url = std::move(url);
  return settings;
}

Result<api::TargetSettings> translate_redis(const MinioValues& values) {
  const std::string format = http::to_lower(value_text(values, "format"));
  if (!format.empty() && format != "namespace" && format != "access")
    return invalid_value("format", "must be namespace or access");
  PREDA_TRY(std::string url, broker_url("redis", values, "address", encoded_value(values, "key")));
  add_url_parameter(url, "layout", format.empty() ? "namespace" : format);
  return api::TargetSettings{
      .url = url, .user = find_value(values, "user"), .password = find_value(values, "password")};
}

constexpr auto kMinioTypes = std::to_array<MinioTargetType>({
    {"webhook", "endpoint", "auth_token", "", "client_cert client_key", "", translate_webhook},
    {"kafka", "brokers topic", "sasl_username sasl_password sasl_mechanism", "sasl tls",
     "client_tls_cert client_tls_key tls_client_cert tls_client_key",
     "tls_skip_verify tls_client_auth version batch_size batch_commit_timeout compression_codec "
     "compression_level",
     translate_kafka},
    {"nats", "address subject", "username password token", "tls jetstream streaming",
     "cert_authority client_cert client_key",
     "tls_skip_verify ping_interval streaming_async streaming_cluster_id "
     "streaming_max_pub_acks_in_flight",
     translate_nats},
    {"amqp", "url", "exchange exchange_type routing_key", "durable auto_deleted internal", "",
     "mandatory no_wait delivery_mode publisher_confirms", translate_amqp},
    {"redis", "address key", "format user password", "", "", "", translate_redis},
});

}  // namespace

std::vector<std::string> MinioTargetType::keys() const {
  constexpr std::string_view kAlwaysIgnored = "queue_dir queue_limit comment";
  std::vector<std::string> all;
  for (std::string_view list : {required, optional, switches, files, ignored, kAlwaysIgnored}) {
    while (!list.empty()) all.emplace_back(take_until(list, ' '));
  }
  return all;
}

std::span<const MinioTargetType> minio_target_types() { return kMinioTypes; }

std::optional<bool> parse_minio_switch(std::string_view text) {
  const std::string word = http::to_lower(text);
  if (word.empty() || list_contains("off false f 0 disabled", ' ', word)) return false;
  if (list_contains("on true t 1 enabled", ' ', word)) return true;
  return std::nullopt;
}

Result<api::TargetSettings> translate_minio_target(const MinioTargetType& type,
                                                   const MinioValues& values) {
  for (const std::string& key : type.keys()) {
    const std::string value = value_text(values, key);
    if (list_contains(type.required, ' ', key) && value.empty())
      return invalid_value(key, "must be set");
    if (list_contains(type.switches, ' ', key) && !parse_minio_switch(value).has_value())
      return invalid_value(key, "must be on or off");
  }
  PREDA_TRY(api::TargetSettings settings, type.translate(values));
  settings.format = "minio";
  return settings;
}

std::string stored_target_name(const std::string& name, std::string_view type,
                               const std::function<std::string_view(const std::string&)>& type_of) {
  if (type_of(name) == type) return name;
  const std::string qualified = events::qualified_name(name, type);
  return type_of(name).empty() && type_of(qualified) != type ? name : qualified;
}

}  // namespace predastore::admin
