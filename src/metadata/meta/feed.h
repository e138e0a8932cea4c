#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "meta/client/client.h"

// The change feeds of buckets. meta/feed.proto has their records, commands and queries.
namespace predastore::meta {

namespace pb {
class Feed;
class FeedList;
class Subscription;
}  // namespace pb

// The numbers are stored.
enum class ChangeKind : std::uint8_t {
  test = 0,  // announces a new subscription to its target
  put = 1,
  post = 2,
  copy = 3,  // also the new name of a renamed object, and a restored version
  multipart_upload = 4,
  removal = 5,  // of a version, which may be a delete marker
  delete_marker = 6,
  expiration = 7,
  expiration_marker = 8,
  transition = 9,
  tagging_put = 10,
  tagging_removal = 11,
  acl = 12,
  retention = 13,
  legal_hold = 14,
  imported = 15,  // no change that an import makes matches a rule
};

using ChangeKinds = std::uint32_t;  // a set
constexpr ChangeKinds kind_bit(ChangeKind kind) {
  return ChangeKinds{1} << static_cast<unsigned>(kind);
}

inline constexpr std::string_view kNotificationDocument = "notification";
inline constexpr std::size_t kFeedRulesMax = 100;
inline constexpr std::size_t kFeedErrorMaxBytes = 300;
inline constexpr std::uint64_t kFeedStepRows = 4096;
inline constexpr std::uint64_t kFeedMinBytes = std::uint64_t{64} << 10;
inline constexpr std::uint64_t kFeedDefaultBytes = std::uint64_t{256} << 20;
inline constexpr std::uint64_t kAllFeedsBytes = std::uint64_t{1} << 30;  // with default limits
// The shortest retention for readers.
inline constexpr std::uint64_t kFeedWatchMs = std::uint64_t{10} * 60 * 1000;
// A standby renews its watch daily, and its position survives an outage of a week.
inline constexpr std::uint64_t kStandbyKeepMs = std::uint64_t{7} * 24 * 3600 * 1000;
inline constexpr std::uint64_t kStandbyWatchMs = std::uint64_t{8} * 24 * 3600 * 1000;

std::uint64_t bytes_max_of(const pb::Feed& feed);
// Only such feeds count towards kAllFeedsBytes.
bool has_default_limits(const pb::Feed& feed);
// Whether a reader that continues at `sequence` of `era` misses no change.
bool can_resume(const pb::Feed& feed, std::uint64_t era, std::uint64_t sequence);

// The number of pending events, including those that are set aside.
std::uint64_t backlog_of(const pb::Subscription& subscription);
// No pending event has a lower sequence number.
std::uint64_t backlog_start_of(const pb::Subscription& subscription);

// All pages of ListFeeds.
Task<Result<pb::FeedList>> fetch_feeds(Client& meta, Instant deadline);

}  // namespace predastore::meta
