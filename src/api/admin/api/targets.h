#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

// A field that is present replaces the stored value, and an empty string removes it.
struct TargetSettings {
  std::optional<std::string> url{};     // A new target needs it. Its scheme selects the type.
  std::optional<std::string> format{};  // One of: aws, minio.
  // Names or ids of the accounts whose buckets may use the target, or `*`.
  std::optional<std::vector<std::string>> accounts{};
  std::optional<std::string> user{};            // For s3, the access key.
  std::optional<std::string> password{};        // For s3, the secret key.
  std::optional<std::string> token{};           // An Authorization header, or a NATS or S3 token.
  std::optional<std::string> signing_secret{};  // Of a webhook: `whsec_` and a key in base64.
  std::optional<std::string> ca{};              // PEM. Only NATS then also trusts system CAs.
  std::optional<std::string> client_cert{};     // PEM.
  std::optional<std::string> client_key{};      // PEM.
  std::optional<std::uint32_t> batch{};         // The most records in one request to a webhook.
  // Besides 413, the statuses with which a webhook rejects an event permanently.
  std::optional<std::vector<std::uint32_t>> skip_statuses{};
  std::optional<std::uint32_t> concurrency{};      // The most messages in flight. 0: the default.
  std::optional<std::uint32_t> timeout_seconds{};  // For an acknowledgement. 0: the default.
};
BOOST_DESCRIBE_STRUCT(TargetSettings, (),
                      (url, format, accounts, user, password, token, signing_secret, ca,
                       client_cert, client_key, batch, skip_statuses, concurrency, timeout_seconds))

struct SetTarget : TargetSettings {
  bool replace = false;  // Changes the target if it exists.
};
BOOST_DESCRIBE_STRUCT(SetTarget, (TargetSettings), (replace))

// Of one subscription, or of several together.
struct DeliveryState {
  std::uint64_t pending = 0;        // Events that await an acknowledgement.
  std::uint64_t oldest_age_ms = 0;  // Of the pending events.
  std::uint64_t delivered = 0;
  std::uint64_t rejected = 0;  // Skipped, because the target rejected them permanently.
  std::uint64_t lost = 0;      // Dropped from a full backlog, or discarded by an operator.
  std::optional<std::int64_t> last_gap_ms{};       // The last rejection or loss, since 1970.
  std::optional<std::string> last_error{};         // Absent while deliveries succeed.
  std::optional<std::int64_t> failing_since_ms{};  // Since 1970.
};
BOOST_DESCRIBE_STRUCT(DeliveryState, (),
                      (pending, oldest_age_ms, delivered, rejected, lost, last_gap_ms, last_error,
                       failing_since_ms))

// The events of one bucket for one target. It exists while it has rules or pending events.
struct Subscription : DeliveryState {
  std::string bucket{};
  std::string target{};
  bool has_rules = false;
  bool bucket_deleted = false;
  bool full = false;               // The bucket's backlog has reached its limit.
  bool refuses_when_full = false;  // Writes then fail; otherwise the oldest events are lost.
};
BOOST_DESCRIBE_STRUCT(Subscription, (DeliveryState),
                      (bucket, target, has_rules, bucket_deleted, full, refuses_when_full))

struct TargetName {
  std::string name{};
  std::string type{};       // One of: webhook, kafka, nats, amqp, redis, s3.
  std::string arn{};        // For rules. A final `*` stands for the rest of a bucket name.
  std::string minio_arn{};  // The form that `mc event add` expects. Empty for s3.
};
BOOST_DESCRIBE_STRUCT(TargetName, (), (name, type, arn, minio_arn))

struct TargetDetails : TargetName {
  std::string address{};  // The URL without a webhook's path and query, which may be secret.
  std::string format{};   // One of: aws, minio.
  std::vector<std::string> accounts{};     // Names, or `*`.
  std::vector<std::string> credentials{};  // The names of those that are set, such as `token`.
  std::uint32_t batch = 1;
  std::vector<std::uint32_t> skip_statuses{};
  std::optional<std::uint32_t> concurrency{};      // Absent for the default.
  std::optional<std::uint32_t> timeout_seconds{};  // Absent for the default.
  std::uint64_t buckets = 0;  // The number of its subscriptions or replication destinations.
  DeliveryState delivery{};   // Of these subscriptions.
};
BOOST_DESCRIBE_STRUCT(TargetDetails, (TargetName),
                      (address, format, accounts, credentials, batch, skip_statuses, concurrency,
                       timeout_seconds, buckets, delivery))

struct StoredTarget : TargetDetails {
  bool created = false;
  std::optional<std::string> signing_secret{};  // Only if this request has generated it.
};
BOOST_DESCRIBE_STRUCT(StoredTarget, (TargetDetails), (created, signing_secret))

struct TargetList {
  std::vector<TargetDetails> targets{};
  std::vector<Subscription> subscriptions{};  // At most 1,000, the oldest backlog first.
  bool truncated = false;                     // There are more subscriptions.
};
BOOST_DESCRIBE_STRUCT(TargetList, (), (targets, subscriptions, truncated))

// Contains no addresses.
struct BucketNotifications {
  std::vector<TargetName> targets{};  // Those that the caller may use in the bucket's rules.
  std::vector<Subscription> subscriptions{};
};
BOOST_DESCRIBE_STRUCT(BucketNotifications, (), (targets, subscriptions))

// Of the whole cluster. The counts include subscriptions that have ended.
struct NotificationStatus : DeliveryState {
  std::uint64_t subscriptions = 0;
  std::uint64_t full_buckets = 0;  // Those whose backlog has reached its limit.
};
BOOST_DESCRIBE_STRUCT(NotificationStatus, (DeliveryState), (subscriptions, full_buckets))

struct TestTarget {
  bool leader_only = false;             // Any other node returns 503 and sends nothing.
  std::optional<std::string> bucket{};  // For an s3 target that covers several buckets.
};
BOOST_DESCRIBE_STRUCT(TestTarget, (), (leader_only, bucket))

struct TargetTest {
  bool delivered = false;
  std::optional<std::string> error{};
  std::string node{};   // The name of the sender.
  bool leader = false;  // The sender is the node that delivers events.
  std::uint64_t duration_ms = 0;
  std::vector<std::string> warnings{};  // For s3: what replicas would lack.
};
BOOST_DESCRIBE_STRUCT(TargetTest, (), (delivered, error, node, leader, duration_ms, warnings))

struct RemoveTarget {
  bool force = false;  // Also removes its rules and discards its pending events.
};
BOOST_DESCRIBE_STRUCT(RemoveTarget, (), (force))

struct DiscardEvents {
  std::optional<std::string> bucket{};  // Default: all buckets.
  bool oldest = false;                  // Discards only the oldest event.
  bool rules = false;                   // Also removes the rules that name the target.
  bool force = false;                   // Without it, a 409 response describes the loss.
};
BOOST_DESCRIBE_STRUCT(DiscardEvents, (), (bucket, oldest, rules, force))

struct BucketLoss {
  std::string bucket{};
  std::uint64_t events = 0;
  bool rules_removed = false;
  std::optional<std::string> key{};  // Of the event, if only the oldest was discarded.
};
BOOST_DESCRIBE_STRUCT(BucketLoss, (), (bucket, events, rules_removed, key))

struct DiscardedEvents {
  std::vector<BucketLoss> buckets{};
};
BOOST_DESCRIBE_STRUCT(DiscardedEvents, (), (buckets))

inline constexpr Endpoint<Empty, TargetList> kListTargets{"GET", "/v1/targets"};
inline constexpr Endpoint<SetTarget, StoredTarget> kSetTarget{"PUT", "/v1/targets/{name}"};
inline constexpr Endpoint<TestTarget, TargetTest> kTestTarget{"POST", "/v1/targets/{name}/test"};
inline constexpr Endpoint<RemoveTarget, DiscardedEvents> kRemoveTarget{"POST",
                                                                       "/v1/targets/{name}/remove"};
inline constexpr Endpoint<DiscardEvents, DiscardedEvents> kDiscardEvents{
    "POST", "/v1/targets/{name}/discard"};
inline constexpr Endpoint<Empty, BucketNotifications> kGetBucketNotifications{
    "GET", "/v1/notifications/{bucket}"};

}  // namespace predastore::admin::api
