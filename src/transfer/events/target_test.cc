#include <gtest/gtest.h>

#include "events/target_checks.h"

namespace predastore::events {
namespace {

TEST(StoredTarget, the_form_is_fixed_and_unknown_ones_are_rejected) {
  const Target target{"_",        TargetType::amqp,
                      "amqp://h", MessageFormat::minio,
                      {"*"},      "u",
                      "p",        "t",
                      "s",        "ca\n",
                      "crt",      "key",
                      2,          {422}};
  const std::string stored =
      R"({"version":1,"target":{"name":"_","type":"amqp","url":"amqp://h","format":"minio",)"
      R"("accounts":["*"],"user":"u","password":"p","token":"t","signing_secret":"s",)"
      R"("ca_pem":"ca\n","client_cert_pem":"crt","client_key_pem":"key","batch":2,)"
      R"("skip_statuses":[422]}})";
  EXPECT_EQ(target.encode(), stored);
  EXPECT_EQ(Target::decode(stored), target);
  for (const char* text : {"{}", R"({"version":2})", R"({"version":1,"target":{"type":"mqtt"}})"})
    EXPECT_FALSE(Target::decode(text)) << text;
}

TEST(TargetChecks, credentials_move_out_of_the_url) {
  const auto amqp = parse_target_url("amqps://u:p%2F@+:x@[::1]:5671/v?exchange=e").value();
  EXPECT_EQ(amqp.url, "amqps://[::1]:5671/v?exchange=e");
  EXPECT_EQ(amqp.recipients, "amqps://[::1]");
  EXPECT_EQ(parse_target_url("kafka://a:1/t?sasl=plain&broker=b")->recipients,
            "kafka://a broker=b");
  EXPECT_EQ(amqp.user, "u");
  EXPECT_EQ(amqp.password, "p/@+:x");
  EXPECT_EQ(parse_target_url("nats+tls://t@h/s")->token, "t");
  for (const char* url : {"https://u:p@h/secret", "https://h?secret"})
    EXPECT_EQ(parse_target_url(url)->shown, "https://h/...");
  for (const char* url :
       {"h:80", "ftp://h", "http://", "http://h/a b", "amqp://u:1/p@h", "http://u:%@h"})
    EXPECT_FALSE(parse_target_url(url)) << url;
}

TEST(TargetChecks, invalid_names_and_settings_are_rejected) {
  for (const char* name : {"_", "PRIMARY", "1", "my-queue.fifo"})
    EXPECT_TRUE(check_target({.name = name})) << name;
  const std::vector<Target> invalid{{},
                                    {.name = ".."},
                                    {.name = "a:b"},
                                    {.name = std::string(65, 'a')},
                                    {.name = "a", .password = "p"},
                                    {.name = "a", .token = "two\r\nlines"},
                                    {.name = "a", .token = "\xff"},
                                    {.name = "a", .signing_secret = "whsec_AAAA"},
                                    {.name = "a", .ca_pem = std::string(65'000, 'x')},
                                    {.name = "a", .client_cert_pem = "without a key"},
                                    {.name = "a", .batch = 0},
                                    {.name = "a", .skip_statuses = {200}},
                                    {.name = "a", .concurrency = 257},
                                    {.name = "a", .timeout_seconds = 0},
                                    {.name = "a", .type = TargetType::kafka, .batch = 2}};
  for (const Target& target : invalid) EXPECT_FALSE(check_target(target)) << target.encode();
}

}  // namespace
}  // namespace predastore::events
