#include <fmt/format.h>
#include <fmt/ranges.h>
#include <librdkafka/rdkafka.h>

#include <array>
#include <deque>
#include <map>

#include "events/delivery/brokers/broker_sink.h"
#include "events/delivery/brokers/broker_tls.h"
#include "events/delivery/brokers/brokers.h"

namespace predastore::notify {
namespace {

// The library reports a broker as down after trying one of its addresses. localhost may have two.
constexpr std::chrono::seconds kKafkaOutageMax = 3s;

std::map<std::string, std::string> kafka_properties(const BrokerConfig& config,
                                                    const TlsFiles& tls) {
  std::vector<std::string> brokers;
  for (const HostPort& broker : config.brokers) brokers.push_back(broker.to_string());
  // Order needs no idempotent producer, because messages in flight never share a key.
  std::map<std::string, std::string> properties{
      {"bootstrap.servers", fmt::to_string(fmt::join(brokers, ","))},
      {"client.id", "predastore"},
      {"security.protocol", config.uses_tls ? "ssl" : "plaintext"},
      {"acks", "all"},
      // By default, a mistyped topic must fail.
      {"allow.auto.create.topics", config.create_topic == "on" ? "true" : "false"},
      {"partitioner", "murmur2_random"},  // as in the Java client
      {"linger.ms", "1"},
      {"socket.nagle.disable", "true"},
      {"socket.keepalive.enable", "true"},
      // These three report the cause of a failure before the target's timeout hides it.
      {"retries", "5"},
      {"message.timeout.ms", std::to_string((send_timeout_of(config.target) - 3s) / 1ms)},
      {"topic.metadata.propagation.max.ms", "2000"},
  };
  if (!config.sasl_mechanism.empty()) {
    properties["security.protocol"] = config.uses_tls ? "sasl_ssl" : "sasl_plaintext";
    properties["sasl.mechanism"] = config.sasl_mechanism;
    properties["sasl.username"] = config.target.user;
    properties["sasl.password"] = config.target.password;
  }
  if (!config.uses_tls) return properties;
  properties["ssl.endpoint.identification.algorithm"] = "https";
  if (!tls.ca_path.empty()) properties["ssl.ca.location"] = tls.ca_path;
  if (!tls.identity_path.empty()) {
    properties["ssl.certificate.location"] = tls.identity_path;
    properties["ssl.key.location"] = tls.identity_path;
  }
  return properties;
}

// Keeps OpenSSL's result, except that the library compares "[::1]" with the certificate's names.
int verify_kafka_certificate(rd_kafka_t*, const char* broker, std::int32_t, int* error, int depth,
                             const char* der, std::size_t size_bytes, char*, std::size_t, void*) {
  if (*error == X509_V_ERR_HOSTNAME_MISMATCH && depth == 0 &&
      certifies_ipv6_broker(as_bytes(std::string_view{der, size_bytes}), broker))
    *error = X509_V_OK;
  return *error == X509_V_OK ? 1 : 0;
}

bool concerns_one_partition(rd_kafka_resp_err_t code) {
  return code == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT ||
         code == RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS ||
         code == RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS_AFTER_APPEND ||
         code == RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION;
}

std::string describe_kafka_error(rd_kafka_event_t* event) {
  constexpr int kVersionWithScramFix = 0x02060100;
  const std::string_view full = rd_kafka_event_error_string(event);
  // Omit timings, and advice about properties that an operator cannot set.
  std::string text{
      full.substr(0, std::min(full.find(" (after "), full.find(", verify that ssl.ca")))};
  if (rd_kafka_version() < kVersionWithScramFix && text.find("mechanism SCRAM") != text.npos) {
    text += fmt::format("; SCRAM with Kafka 4 also needs librdkafka 2.6.1, and this build has {}",
                        rd_kafka_version_str());
  }
  return text;
}

class KafkaConnection final : public BrokerConnection {
 public:
  KafkaConnection(const BrokerConfig& config, std::shared_ptr<Mailbox> mailbox)
      : config_(config), mailbox_(std::move(mailbox)) {}

  ~KafkaConnection() override {
    if (!events_) return;
    // Unsent messages must not appear after those of the next connection.
    rd_kafka_purge(producer_.get(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
    while (Event{rd_kafka_queue_poll(events_.get(), 0)}) continue;
  }

  // The library selects among all brokers, and connects in the background.
  Result<void> open(const BrokerAddress&, const TlsFiles& tls) override {
    LibraryHandle<rd_kafka_conf_t, rd_kafka_conf_destroy> conf{rd_kafka_conf_new()};
    std::array<char, 512> error{};
    for (const auto& [name, value] : kafka_properties(config_, tls)) {
      if (rd_kafka_conf_set(conf.get(), name.c_str(), value.c_str(), error.data(), error.size()) !=
          RD_KAFKA_CONF_OK)
        return broker_error("librdkafka rejected the property " + name);
    }
    if (config_.uses_tls)
      rd_kafka_conf_set_ssl_cert_verify_cb(conf.get(), verify_kafka_certificate);
    rd_kafka_conf_set_log_cb(conf.get(), [](const rd_kafka_t*, int, const char*, const char*) {});
    rd_kafka_conf_set_events(conf.get(), RD_KAFKA_EVENT_DR | RD_KAFKA_EVENT_ERROR);
    producer_.reset(rd_kafka_new(RD_KAFKA_PRODUCER, conf.get(), error.data(), error.size()));
    if (!producer_) return broker_error(error.data());
    std::ignore = conf.release();  // the producer owns it
    topic_.reset(rd_kafka_topic_new(producer_.get(), config_.path.c_str(), nullptr));
    if (!topic_) return publish_error(rd_kafka_last_error());
    events_.reset(rd_kafka_queue_get_main(producer_.get()));
    const auto wake = [](rd_kafka_t*, void* mailbox) { static_cast<Mailbox*>(mailbox)->wake(); };
    rd_kafka_queue_cb_event_enable(events_.get(), wake, mailbox_.get());
    mailbox_->wake();  // for events that are already queued
    return {};
  }

  Result<void> step() override {
    PREDA_CHECK(publish_pending());
    if (!mailbox_->wait() && outage_ && ++*outage_ >= kKafkaOutageMax) return connect_error();
    while (const Event event{rd_kafka_queue_poll(events_.get(), 0)}) {
      if (rd_kafka_event_type(event.get()) == RD_KAFKA_EVENT_ERROR) {
        PREDA_CHECK(handle_error(event.get()));
      }
      while (const rd_kafka_message_t* report = rd_kafka_event_message_next(event.get())) {
        PREDA_CHECK(handle_report(*report));
      }
    }
    return {};
  }

 private:
  using Event = LibraryHandle<rd_kafka_event_t, rd_kafka_event_destroy>;

  // Kafka rejects a whole batch as too large. Only a message that fails alone is to blame.
  Result<void> publish_pending() {
    if (is_isolating_ && !in_flight_.empty()) return {};
    is_isolating_ = !suspects_.empty() && in_flight_.empty();
    if (is_isolating_) {
      PREDA_CHECK(publish(std::move(suspects_.front())));
      suspects_.pop_front();
    } else if (suspects_.empty()) {
      for (Mailbox::Letter& letter : mailbox_->take_letters()) {
        PREDA_CHECK(publish(std::move(letter)));
      }
    }
    return {};
  }

  Result<void> publish(Mailbox::Letter letter) {
    auto owned = std::make_unique<Mailbox::Letter>(std::move(letter));
    Message& message = owned->message;
    void* const token = owned.get();
    if (rd_kafka_produce(topic_.get(), RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY,
                         message.body.data(), message.body.size(), message.key.data(),
                         message.key.size(), token) != 0)
      return publish_error(rd_kafka_last_error());
    in_flight_.emplace(token, std::move(owned));
    return {};
  }

  Result<void> handle_report(const rd_kafka_message_t& report) {
    const auto entry = in_flight_.extract(report._private);
    PREDA_ASSERT(!entry.empty());
    Mailbox::Letter& letter = *entry.mapped();
    if (report.err == RD_KAFKA_RESP_ERR_NO_ERROR) {
      connection_error_.clear();
      is_refused_ = false;
      outage_.reset();
      mailbox_->complete(letter.ticket, Receipt{});
    } else if (concerns_one_partition(report.err) && !outage_) {
      mailbox_->complete(letter.ticket, publish_error(report.err));
    } else if (report.err != RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE) {
      return publish_error(report.err);
    } else if (is_isolating_) {
      mailbox_->complete(letter.ticket, too_large_receipt());
    } else {
      suspects_.push_back(std::move(letter));
    }
    return {};
  }

  Result<void> handle_error(rd_kafka_event_t* event) {
    const rd_kafka_resp_err_t code = rd_kafka_event_error(event);
    if (code != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) {
      connection_error_ = describe_kafka_error(event);
      is_refused_ = code == RD_KAFKA_RESP_ERR__AUTHENTICATION || code == RD_KAFKA_RESP_ERR__SSL;
    } else if (!outage_) {
      outage_ = 0s;
    }
    if (outage_ && is_refused_) return connect_error();
    return {};
  }

  Error connect_error() const {
    return broker_error(fmt::format("failed to connect to Kafka: {}", connection_error_.empty()
                                                                          ? "all brokers are down"
                                                                          : connection_error_));
  }

  Error publish_error(rd_kafka_resp_err_t code) const {
    return broker_error(fmt::format("failed to publish to the topic {}: {}{}{}", config_.path,
                                    rd_kafka_err2str(code), connection_error_.empty() ? "" : "; ",
                                    connection_error_));
  }

  const BrokerConfig& config_;
  const std::shared_ptr<Mailbox> mailbox_;
  std::map<void*, std::unique_ptr<Mailbox::Letter>> in_flight_;
  std::deque<Mailbox::Letter> suspects_;  // of batches that were too large
  bool is_isolating_ = false;             // one suspect is in flight, and nothing else
  std::string connection_error_;
  bool is_refused_ = false;  // connection_error_ concerns a certificate or a password
  std::optional<std::chrono::seconds> outage_;  // time waited since all brokers were down
  LibraryHandle<rd_kafka_t, rd_kafka_destroy> producer_;
  LibraryHandle<rd_kafka_topic_t, rd_kafka_topic_destroy> topic_;
  LibraryHandle<rd_kafka_queue_t, rd_kafka_queue_destroy> events_;
};

}  // namespace

Result<std::unique_ptr<Sink>> make_kafka_sink(Environment env, const events::Target& target) {
  return make_broker_sink(env, target, new_connection<KafkaConnection>);
}

}  // namespace predastore::notify
