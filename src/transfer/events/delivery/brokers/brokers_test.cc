#include <fmt/format.h>
#include <gmock/gmock.h>
#include <netinet/in.h>
#include <poll.h>

#include <filesystem>

#include "env/host.h"
#include "env/open_path.h"
#include "env/run_task.h"
#include "env/sync.h"
#include "events/delivery/brokers/broker_config.h"
#include "events/delivery/brokers/jetstream_reply.h"

namespace predastore::notify {
namespace {

events::Target broker_target(const std::string& url) {
  events::Target target{.type = events::TargetType::amqp, .url = url, .user = "u", .password = "p"};
  if (url.starts_with("kafka")) target.type = events::TargetType::kafka;
  if (url.starts_with("nats")) target.type = events::TargetType::nats;
  if (url.starts_with("redis")) target.type = events::TargetType::redis;
  return target;
}

TEST(BrokerUrl, omitted_parts_have_defaults) {
  const auto kafka = parse_broker_config(broker_target("kafka+tls://[::1]/t?broker=b:1")).value();
  EXPECT_TRUE(kafka.uses_tls);
  EXPECT_EQ(kafka.brokers.at(0).to_string(), "[::1]:9092");
  EXPECT_EQ(kafka.brokers.at(1).to_string(), "b:1");
  EXPECT_EQ(kafka.sasl_mechanism, "PLAIN");
  const auto amqp = parse_broker_config(broker_target("amqps://a?routing_key=b+c%26")).value();
  EXPECT_EQ(amqp.brokers.at(0).port, 5671);
  EXPECT_EQ(amqp.path, "/");
  EXPECT_EQ(amqp.routing_key, "b+c&");
}

TEST(BrokerUrl, an_exchange_type_must_be_known) {
  EXPECT_TRUE(parse_broker_config(broker_target("amqp://a?exchange=e&exchange_type=topic")));
  EXPECT_FALSE(parse_broker_config(broker_target("amqp://a?exchange=e&exchange_type=other")));
}

TEST(BrokerUrl, an_invalid_url_is_rejected_and_not_quoted) {
  for (const char* url : {"kafka:///t",
                          "kafka://a",
                          "kafka://a/t/u",
                          "kafka://a,b/t",
                          "kafkas://a/t",
                          "kafka://a:0/t",
                          "kafka://u:hidden@a/t",
                          "kafka://a/t?password=hidden",
                          "kafka://a/t?sasl=hidden",
                          "kafka://a/t?broker=",
                          "nats://a/",
                          "nats://a/b.*",
                          "nats://a/b..c",
                          "nats://a/b%0D%0APUB",
                          "nats://a/b%00",
                          "nats://a/b?sasl=plain",
                          "nats://a/b?jetstream=hidden",
                          "redis://a",
                          "redis://a/k?db=hidden",
                          "redis://a/k?layout=hidden",
                          "amqp://a?exchange=e&durable=off",
                          "amqp://a",
                          "amqp://a?exchange=b&exchange=c",
                          "amqp://a?routing_key=b.#"}) {
    const auto config = parse_broker_config(broker_target(url));
    ASSERT_FALSE(config) << url;
    EXPECT_THAT(config.error().detail, ::testing::Not(::testing::HasSubstr("hidden")));
  }
}

TEST(BrokerUrl, options_that_do_not_apply_are_rejected) {
  using events::Target;
  for (const char* url : {"kafka://a/t", "nats+tls://a/s", "amqp://a?exchange=e"}) {
    ASSERT_TRUE(parse_broker_config(broker_target(url)));
    for (const auto field : {&Target::token, &Target::signing_secret, &Target::ca_pem,
                             &Target::client_cert_pem, &Target::client_key_pem}) {
      Target target = broker_target(url);
      target.*field = "text";
      EXPECT_FALSE(parse_broker_config(target)) << url;
    }
  }
}

TEST(JetStreamReply, only_a_stream_acknowledges_and_only_size_rejects) {
  EXPECT_EQ(parse_jetstream_reply(R"({"stream":"s","seq":1})").value().rejection, "");
  EXPECT_NE(parse_jetstream_reply(R"({"error":{"err_code":10054}})").value().rejection, "");
  for (const char* reply : {"", "ok", "{}", R"({"error":{"err_code":10077},"stream":"s","seq":0})"})
    EXPECT_FALSE(parse_jetstream_reply(reply)) << reply;
}

// The port refuses connections until the test listens.
class BrokerSinkTest : public ::testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    socklen_t size = sizeof address;
    ASSERT_EQ(::bind(socket_.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
    ASSERT_EQ(::getsockname(socket_.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
    address_ = fmt::format("127.0.0.1:{}", ntohs(address.sin_port));
    const auto url =
        fmt::format("{}://{}/a{}", GetParam(), address_, GetParam() == "amqp" ? "?exchange=e" : "");
    const auto threads = count_entries("/proc/self/task");
    sink_ = make_sink(host_.environment(), broker_target(url)).value();
    EXPECT_LE(count_entries("/proc/self/task"), threads);
    descriptors_ = count_entries("/proc/self/fd");
  }

  // The abandoned thread closes its descriptors last.
  void TearDown() override {
    sink_.reset();
    socket_ = {};
    run_until([this] { return count_entries("/proc/self/fd") < descriptors_; });
  }

  static std::ptrdiff_t count_entries(const char* path) {
    return std::distance(std::filesystem::directory_iterator{path}, {});
  }

  void run_until(const std::function<bool()>& is_done) {
    const Instant deadline = clock_.now() + 120s;
    while (!is_done()) {
      ASSERT_TRUE(clock_.now() < deadline);
      run_until_done(host_.loop, sleep_for(clock_, 5ms));
    }
  }

  Task<Result<void>> send() {
    const Message message{"id", "bucket/key", "{}"};
    PREDA_CO_CHECK(co_await sink_->send(message));
    co_return Result<void>{};
  }

  ProductionHost host_{1, 1};
  Clock& clock_ = host_.loop.clock();
  Descriptor socket_{::socket(AF_INET, SOCK_STREAM, 0)};
  std::string address_;
  std::ptrdiff_t descriptors_ = 0;
  std::unique_ptr<Sink> sink_;
};

TEST_P(BrokerSinkTest, a_refused_connection_is_an_error_that_names_the_broker) {
  EXPECT_THAT(run_until_done(host_.loop, send()).error().detail, ::testing::HasSubstr(address_));
}

TEST_P(BrokerSinkTest, stop_does_not_wait_for_a_silent_broker) {
  ASSERT_EQ(::listen(socket_.get(), 8), 0);
  TaskGroup tasks{host_.loop.executor(), clock_};
  tasks.spawn(send());
  run_until([this] {
    pollfd connected{socket_.get(), POLLIN, 0};
    return ::poll(&connected, 1, 0) == 1;
  });
  sink_->stop();
  EXPECT_EQ(run_until_done(host_.loop, tasks.join()).error().code, ErrorCode::Cancelled);
  EXPECT_EQ(run_until_done(host_.loop, send()).error().code, ErrorCode::Cancelled);
}

INSTANTIATE_TEST_SUITE_P(Brokers, BrokerSinkTest,
                         ::testing::Values("kafka", "nats", "amqp", "redis"));

}  // namespace
}  // namespace predastore::notify
