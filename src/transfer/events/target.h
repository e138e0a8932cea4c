#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "meta/settings.h"

namespace predastore::events {

enum class TargetType : std::uint8_t { webhook, kafka, nats, amqp, s3, redis };
enum class MessageFormat : std::uint8_t { aws, minio };

// Receives notifications or replicas. Only operators define it; buckets refer to it by name.
struct Target {
  std::string name{};
  TargetType type = TargetType::webhook;
  // Without credentials.
  //   http[s]://HOST[:PORT]/PATH
  //   kafka[+tls]://HOST[:PORT]/TOPIC[?broker=HOST:PORT&...][&sasl=MECHANISM]
  //   nats[+tls]://HOST[:PORT]/SUBJECT[?broker=HOST:PORT&...][&jetstream=off]
  //   amqp[s]://HOST[:PORT][/VHOST]?exchange=NAME&routing_key=KEY[&exchange_type=TYPE]
  //   redis[s]://HOST[:PORT]/KEY[?layout=access|namespace][&db=NUMBER]
  //   s3+http[s]://HOST[:PORT]/BUCKET, as in events/s3_target.h
  std::string url{};
  MessageFormat format = MessageFormat::aws;
  std::vector<std::string> accounts{};  // ids of the accounts whose buckets may use it, or "*"

  std::string user{};
  std::string password{};
  std::string token{};           // a webhook's Authorization header, or a NATS token
  std::string signing_secret{};  // of a webhook
  std::string ca_pem{};          // empty: the system's CAs
  std::string client_cert_pem{};
  std::string client_key_pem{};

  std::uint32_t batch = 1;                         // records in one request to a webhook
  std::vector<std::uint32_t> skip_statuses{};      // besides 413, these reject an event permanently
  std::optional<std::uint32_t> concurrency{};      // the most messages in flight
  std::optional<std::uint32_t> timeout_seconds{};  // for the acknowledgement of a message

  std::string encode() const;
  static std::optional<Target> decode(std::string_view text);
  friend bool operator==(const Target&, const Target&) = default;
};

inline constexpr meta::Setting<Target> kTarget{meta::settings::kTargetName};

std::string_view name_of(TargetType type);
// MinIO's targets of different types can share a name. Here, all but one of them are NAME.TYPE.
std::string qualified_name(std::string_view name, std::string_view type);
bool allows_account(const Target& target, std::string_view account_id);

}  // namespace predastore::events
