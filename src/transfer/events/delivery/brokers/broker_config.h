#pragma once

#include <string>
#include <vector>

#include "base/host_port.h"
#include "events/target.h"

namespace predastore::notify {

// A validated target of type kafka, nats, amqp or redis, with the parts of its URL.
struct BrokerConfig {
  events::Target target{};
  bool uses_tls = false;
  std::vector<HostPort> brokers{};  // at least one
  std::string path{};               // the topic, subject, virtual host or Redis key
  std::string sasl_mechanism{};     // Kafka; empty without a user
  std::string exchange{};           // AMQP
  std::string routing_key{};        // AMQP
  std::string exchange_type{};      // AMQP; not empty: the exchange is declared
  // Each of these is empty unless the URL specifies it.
  std::string create_topic{};  // Kafka; off by default
  std::string durable{};       // AMQP; on by default
  std::string auto_delete{};   // AMQP; off by default
  std::string jetstream{};     // NATS; on by default
  std::string layout{};        // Redis
  std::string database{};      // Redis
};

// Errors do not quote the URL, in which a secret may have been misplaced.
Result<BrokerConfig> parse_broker_config(const events::Target& target);

}  // namespace predastore::notify
