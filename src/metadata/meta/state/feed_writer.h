#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "meta/state/feed_rows.h"
#include "meta/state/transaction.h"

namespace predastore::meta {

// Changes one feed within a command, and keeps its rows and counters consistent. Call save() last.
class FeedWriter {
 public:
  FeedWriter(Transaction& txn, pb::Feed feed) : txn_(txn), feed_(std::move(feed)) {}
  // Creates the feed if the bucket has none.
  FeedWriter(Transaction& txn, const BucketRecord& bucket);

  pb::Feed& feed() { return feed_; }
  pb::Subscription* find_subscription(const std::string& target);
  pb::Subscription* find_subscription(std::uint32_t id);

  // Invalidates all tokens.
  void begin_era();
  // Start and end the recording of changes that match no rule.
  void record_all();
  void record_matches_only();

  // Adds the position and the times.
  void append(pb::Change change);
  void advance(pb::Subscription& subscription, const pb::AdvanceFeed& command);
  // Deletes up to kFeedStepRows of the oldest rows; see is_trimmable().
  void trim(std::uint64_t bytes_max, bool keeps_pending = false);
  // Also removes finished subscriptions, and the finished feed of a deleted bucket.
  void save();

 private:
  enum class Outcome : std::uint8_t { delivered, rejected, lost, uncounted };

  // No value: the event stays pending.
  static std::optional<Outcome> outcome_of(const pb::AdvanceFeed& command, const pb::Change& event);
  std::optional<pb::Change> load(std::uint64_t sequence);
  bool erase_if_trimmable(const pb::Change& oldest, std::uint64_t bytes_max);
  void settle(pb::Subscription& subscription, std::uint64_t sequence, Outcome outcome);
  void count(pb::Subscription& subscription, Outcome outcome);
  void set_aside(pb::Subscription& subscription, const pb::Change& event);
  void advance_aside(pb::Subscription& subscription, const pb::AdvanceFeed& command);
  void settle_aside(pb::Subscription& subscription, const pb::Change& event, Outcome outcome);
  bool drop_oldest_aside();
  void mark_bucket();

  Transaction& txn_;
  pb::Feed feed_;
};

}  // namespace predastore::meta
