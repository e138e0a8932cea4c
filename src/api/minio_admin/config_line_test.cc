#include "minio_admin/config_line.h"

#include <gtest/gtest.h>

#include "admin/targets/target_plan.h"
#include "events/delivery/brokers/broker_config.h"

namespace predastore::minio_admin {
namespace {

Result<events::Target> configured_target(std::string_view text) {
  PREDA_TRY(const ConfigLine line, parse_config_line(text));
  PREDA_TRY(const auto settings, admin::translate_minio_target(*line.type, line.values));
  return admin::with_settings({.name = line.name}, settings);
}

TEST(MinioConfig, a_value_extends_to_its_quote_or_to_the_next_key) {
  const auto line = parse_config_line(
                        "notify_webhook queue_dir= auth_token=Basic YQ==  comment='a b=c' "
                        "client_key=\"\" enable=off")
                        .value();
  const admin::MinioValues expected{
      {"queue_dir", ""}, {"auth_token", "Basic YQ=="}, {"comment", "a b=c"}};
  EXPECT_EQ(line.values, expected);
  EXPECT_EQ(line.name, "_");
  EXPECT_FALSE(line.is_enabled);
}

TEST(MinioConfig, brokers_get_minios_defaults) {
  const std::vector<std::array<std::string, 3>> cases{
      {"notify_kafka brokers=a:1,b:2 topic=t sasl_username=u sasl_password=p",
       "kafka://a:1/t?broker=b%3A2&create_topic=on", ":"},
      {"notify_kafka brokers=a topic=t tls=on sasl=on sasl_mechanism=sha512 sasl_username=u "
       "sasl_password=p",
       "kafka+tls://a/t?sasl=scram-sha-512&create_topic=on", "u:p"},
      {"notify_nats address=a subject=s username=u password=p token=", "nats://a/s?jetstream=off",
       "u:p"},
      {"notify_nats address=a subject=s jetstream=on tls=on", "nats+tls://a/s", ":"},
      {"notify_amqp url=amqp://a exchange=e exchange_type=fanout auto_deleted=on",
       "amqp://a?exchange=e&exchange_type=fanout&durable=off&auto_delete=on", "guest:guest"},
      {"notify_amqp url=amqps://u:p@a/v exchange=e exchange_type=topic routing_key=# durable=on",
       "amqps://a/v?exchange=e&routing_key=%23&exchange_type=topic", "u:p"},
      {"notify_redis address=a:1 key=k? password=p", "redis://a:1/k%3F?layout=namespace", ":p"}};
  for (const auto& [text, url, credentials] : cases) {
    const events::Target target = configured_target(text).value();
    EXPECT_EQ(target.url, url);
    EXPECT_EQ(target.user + ':' + target.password, credentials);
    EXPECT_EQ(target.format, events::MessageFormat::minio);
    EXPECT_TRUE(notify::parse_broker_config(target)) << url;
  }
}

TEST(MinioConfig, invalid_settings_are_rejected_and_not_quoted) {
  for (const char* text :
       {"", "hidden a=b", "notify_webhook hidden", "notify_webhook endpoint='hidden",
        "notify_webhook endpoint=kafka://hidden/t", "notify_webhook:a/hidden endpoint=http://a",
        "notify_webhook endpoint=http://a hidden=1", "notify_webhook endpoint=http://a enable=",
        "notify_nats address=a subject=s cert_authority=/hidden",
        "notify_nats address=a subject=s tls=hidden",
        "notify_nats address=a subject=s streaming=on", "notify_kafka topic=t",
        "notify_redis address=hidden@a key=k", "notify_redis address=a key=k\nnotify_redis:2"}) {
    const auto target = configured_target(text);
    ASSERT_FALSE(target) << text;
    EXPECT_EQ(target.error().detail.find("hidden"), std::string::npos) << text;
  }
}

TEST(MinioConfig, a_second_type_gets_a_qualified_name_and_keeps_it) {
  std::map<std::string, std::string_view> types{{"a", "webhook"}, {"b.nats", "nats"}};
  const auto type_of = [&types](const std::string& name) { return types[name]; };
  EXPECT_EQ(admin::stored_target_name("a", "webhook", type_of), "a");
  EXPECT_EQ(admin::stored_target_name("a", "nats", type_of), "a.nats");
  EXPECT_EQ(admin::stored_target_name("b", "nats", type_of), "b.nats");
  EXPECT_EQ(admin::stored_target_name("b", "redis", type_of), "b");
}

}  // namespace
}  // namespace predastore::minio_admin
