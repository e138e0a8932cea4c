#pragma once

#include <cstdint>
#include <optional>

#include "env/backoff.h"
#include "standby/follow/bucket_pass.h"

namespace predastore::standby {

// Applies the feed of one bucket under one import epoch, beside its pass and its retries. Used on
// the leader's home loop.
class FeedTurn {
 public:
  // `bucket` outlives this, and has a position in the feed.
  explicit FeedTurn(FollowedBucket& bucket);

  // Succeeds once the feed no longer continues at that position.
  Task<Result<void>> run();
  // After each overview. Only this advances the progress, so that nothing counts that was read from
  // a source with restored metadata.
  void observe();
  void cancel() { end(make_error(ErrorCode::Cancelled)); }

 private:
  using Caller = copy::OrderSender::Caller;

  Task<Result<void>> read_feed();
  Task<Result<void>> follow_settings();
  Task<Result<void>> read_page(Observation mirrored);
  Task<void> dispatch(copy::TransferSize size);
  Task<void> run_order(NodeId node, copy::Order order);
  Task<void> retry_failed();
  Task<void> run_pass();
  Task<Result<void>> discard_staged();

  void apply_rounds();
  void start_due_work();
  bool continues() const;
  bool has_settings() const;
  bool is_blocked() const;
  void end(Result<void> result);

  FollowedBucket& bucket_;
  FollowContext& context_;
  BucketProgress& progress_;
  ChangeWindow window_;
  TimeHold hold_;
  GapHold gaps_;
  std::uint64_t read_sequence_;
  Observation target_;  // whose end of the feed is being read
  bool has_gap_ = false;
  bool was_blocked_;
  bool may_have_staged_ = true;  // uploads of versions that no task will complete
  bool discards_staged_ = false;
  bool is_discarding_ = false;  // no order of the feed starts meanwhile

  Backoff retry_backoff_{1s, 30s};
  Instant retry_due_{};  // kNever while a retry runs
  Backoff pass_backoff_{1min, 1h};
  Instant pass_due_{};  // of a pass for unlisted failures; kNever while any pass runs
  BucketPass* pass_ = nullptr;

  Caller caller_;
  std::optional<Result<void>> result_;
  Signal changed_;
  TaskGroup tasks_;
};

}  // namespace predastore::standby
