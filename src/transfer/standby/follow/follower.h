#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "standby/follow/bucket_follower.h"
#include "standby/store.h"

namespace predastore::standby {

// Polls the source's overview, passes it to the buckets, and stores their progress and the complete
// time. Used on the leader's home loop.
class Follower {
 public:
  // `sender` outlives this.
  static Result<std::unique_ptr<Follower>> create(const MirrorContext& mirror, Store store,
                                                  copy::OrderSender& sender, const Spec& spec);
  Follower(const MirrorContext& mirror, Store store, copy::OrderSender& sender, const Spec& spec,
           std::unique_ptr<Origin> origin, std::unique_ptr<Origin> held_origin,
           std::unique_ptr<copy::Source> source);

  // Holds all work while overviews fail, because the source could return with restored metadata.
  // Succeeds if the spec no longer allows it to continue, or if the source has a new leader.
  // Fails without a change while the source is below the required feature level.
  Task<Result<void>> run();
  void stop();
  bool can_continue(const Spec& spec) const;
  void report(JobProgress& job) const;
  void set_verifying(bool is_verifying) { context_.is_verifying = is_verifying; }
  // Whether it has stored the first progress of a bucket since the last call.
  bool take_has_added() { return std::exchange(has_added_, false); }

 private:
  Task<Result<void>> poll();
  Task<Result<void>> await_overview();
  Task<Result<void>> fetch_overview();
  Task<Result<void>> follow_wake_ups();
  Task<Result<bool>> accept_source(const Store::Buckets* stored);
  std::string find_objection(const Store::Buckets& stored) const;
  Task<Result<void>> begin_divergence();
  Task<Result<void>> conclude_divergence();
  Task<Result<void>> pause(std::string reason);
  Task<void> update_identities(Origin* origin, Overview overview, Instant requested_at);
  void observe_buckets();
  void add_bucket(const std::string& name, std::optional<BucketProgress> stored);
  Task<Result<void>> save();
  Task<Result<void>> save_uncopied_buckets();

  std::unique_ptr<Origin> origin_;        // for overviews
  std::unique_ptr<Origin> held_origin_;   // for all else
  std::unique_ptr<copy::Source> source_;  // for the buckets of a source without an overview
  ReadGate gate_;
  FollowContext context_;
  Store store_;
  Overview overview_;
  bool has_feed_ = false;
  std::optional<std::uint64_t> source_term_;        // of the first overview
  std::optional<std::int64_t> diverged_before_ms_;  // as stored
  std::optional<Instant> requested_at_;             // of `overview_`
  std::int64_t observed_ms_ = 0;  // of the last overview that the buckets have seen

  IdentityMirror identities_;
  Instant identities_due_{};  // kNever during an update
  std::int64_t identities_ms_ = 0;
  std::string identities_error_;

  std::map<std::string, std::unique_ptr<BucketFollower>> buckets_;
  std::optional<std::uint64_t> wake_up_;  // as last read
  std::optional<std::string> uncopied_;   // the notes as last stored
  bool has_added_ = false;
  ClusterHold hold_;
  Instant rated_at_;
  StopSignal stopping_;
  TaskGroup tasks_;
};

}  // namespace predastore::standby
