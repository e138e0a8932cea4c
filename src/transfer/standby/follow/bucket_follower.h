#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>

#include "standby/follow/feed_turn.h"

namespace predastore::standby {

// Follows one bucket in turns. Each turn has a new import epoch, which fences the orders of the
// previous one. Used on the leader's home loop.
class BucketFollower {
 public:
  // `context` outlives this, and has the state that was read before `stored`.
  BucketFollower(FollowContext& context, std::string name, std::optional<BucketProgress> stored,
                 std::int64_t absent_ms);

  Task<void> run();  // until stop()
  void stop();
  void wake();  // ends the back-off between idle listings
  void observe(Observation seen);

  const BucketProgress& progress() const { return bucket_.progress; }
  // Also covers the time before the source had the bucket.
  std::int64_t covered_ms() const {
    return std::max(progress_.complete_until_ms, bucket_.absent_ms);
  }
  bool is_saved() const { return saved_.has_value(); }
  // False until the bucket exists here as a standby.
  bool is_adopted() const { return is_adopted_; }
  // The progress, if it must be stored. The time of an idle bucket is in the state.
  std::optional<BucketProgress> take_changed();

 private:
  bool has_work() const;
  bool has_applied_all() const;
  Task<Result<void>> feed_turn();
  Task<Result<void>> prepare_feed();
  Task<Result<void>> listing_turn();
  Task<Result<void>> prepare_listing();
  void conclude_listing(const PassProgress& pass);
  Task<Result<SemaphoreHold>> admit();
  Task<Result<void>> open(OriginBucket source);
  Task<Result<void>> retire(std::int64_t time_ms);
  Task<Result<void>> end_deletion();
  void record_failure(const Error& error);

  FollowedBucket bucket_;
  FollowContext& context_;
  BucketProgress& progress_;
  std::optional<BucketProgress> saved_;
  bool is_adopted_;
  bool is_observed_ = false;
  bool is_stopping_ = false;
  Signal changed_;
  Backoff failure_backoff_{1s, 15s};
  Instant due_{};
  FeedTurn* feed_ = nullptr;
  // Only without a feed.
  std::unique_ptr<copy::Source> source_;
  BucketPass* pass_ = nullptr;
  Backoff idle_backoff_{2s, 2min};
  Instant idle_until_{};
};

}  // namespace predastore::standby
