#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "admin/api/options.h"
#include "meta/client/client.h"

namespace predastore::admin {

// The options of a bucket's change feed. Zero is the default, and an absent value is not changed.
struct FeedSettings {
  std::optional<std::uint64_t> keep_ms{};
  std::optional<std::uint64_t> bytes_max{};
  std::optional<bool> refuses_when_full{};

  bool is_empty() const { return !keep_ms && !bytes_max && !refuses_when_full.has_value(); }
  bool differs_from(const FeedSettings& current) const;
};

Result<FeedSettings> parse_feed_settings(const api::SetBucket& request);
// Returns all values.
Task<Result<FeedSettings>> fetch_feed_settings(meta::Client& meta, Incarnation bucket,
                                               Instant deadline);
Task<Result<void>> store_feed_settings(meta::Client& meta, std::string bucket,
                                       FeedSettings settings, meta::WriteDeadline deadline);

}  // namespace predastore::admin
