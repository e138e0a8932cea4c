#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "env/open_path.h"
#include "events/delivery/brokers/broker_config.h"
#include "events/delivery/brokers/mailbox.h"
#include "events/target.h"

namespace predastore::notify {

// A target's certificates as anonymous files in memory. librdkafka and libnats drop intermediate
// certificates unless they read the chain from a path.
struct TlsFiles {
  static Result<TlsFiles> open(const events::Target& target);

  std::string ca_path{};        // the target's CAs, or the system's; empty if there are none
  std::string identity_path{};  // the client's chain and key; may be empty
  std::vector<Descriptor> descriptors{};
};

// For each step of connecting. It leaves time to try another broker within the default timeout.
inline constexpr std::chrono::milliseconds kBrokerConnectTimeout = 5s;

struct BrokerAddress {
  HostPort name;   // for TLS
  std::string ip;  // only for AMQP and Redis; the other libraries try each address
};

// One connection to a broker. It has its own thread, so every call may block, including
// the destructor. An error ends the connection, and fails all messages that it has not completed.
class BrokerConnection {
 public:
  virtual ~BrokerConnection() = default;
  virtual Result<void> open(const BrokerAddress& broker, const TlsFiles& tls) = 0;
  // Publishes the letters of the mailbox, calls Mailbox::wait(), and reports the outcomes.
  virtual Result<void> step() = 0;
};

// The configuration outlives the connection.
using BrokerConnectionFactory = std::unique_ptr<BrokerConnection> (*)(const BrokerConfig&,
                                                                      std::shared_ptr<Mailbox>);

template <class Connection>
std::unique_ptr<BrokerConnection> new_connection(const BrokerConfig& config,
                                                 std::shared_ptr<Mailbox> mailbox) {
  return std::make_unique<Connection>(config, std::move(mailbox));
}

Result<std::unique_ptr<Sink>> make_broker_sink(Environment env, const events::Target& target,
                                               BrokerConnectionFactory factory);

// Converts text that may come from a broker to one short line of UTF-8.
Error broker_error(std::string_view text);
Receipt too_large_receipt();

// Owns an object of a C library.
template <auto destroy>
struct LibraryDeleter {
  void operator()(auto* object) const { destroy(object); }
};
template <class T, auto destroy>
using LibraryHandle = std::unique_ptr<T, LibraryDeleter<destroy>>;

}  // namespace predastore::notify
