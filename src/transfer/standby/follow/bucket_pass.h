#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>

#include "copy/pass/pass.h"
#include "standby/follow/followed_bucket.h"

namespace predastore::standby {

// Continues the pass in a bucket's progress: synchronizes each version in which the two listings
// differ. Used on the leader's home loop.
class BucketPass final : private copy::PassDelegate {
 public:
  // The references outlive this. `source` is stopped at the end.
  BucketPass(FollowedBucket& bucket, copy::Source& source, ChangeWindow& window);

  // On success, it removes the pass from the progress and returns it.
  Task<Result<PassProgress>> run();
  void cancel();

 private:
  bool begin(copy::VersionTask& task) override;
  void end(const copy::VersionTask& task, const copy::TaskResult& result) override;
  Task<Result<void>> pace() override;

  Task<Result<SemaphoreHold>> wait_for_turn();
  Task<Result<void>> load_suspects();
  void open();
  Task<void> walk();
  Task<void> count_source();
  void collect();
  PassProgress conclude();
  PassProgress& progress() { return *bucket_.progress.pass; }

  FollowedBucket& bucket_;
  Environment env_;
  copy::Source& source_;
  ChangeWindow& window_;
  const copy::Marks no_marks_{};
  std::set<std::uint64_t> suspects_;  // digests of the versions whose data is compared too
  std::unique_ptr<copy::Pass> pass_;
  std::optional<Result<void>> walked_;
  Signal walk_ended_;
  bool is_cancelled_ = false;
  std::optional<Instant> listed_ahead_at_;  // a version that is newer than the last overview
};

}  // namespace predastore::standby
