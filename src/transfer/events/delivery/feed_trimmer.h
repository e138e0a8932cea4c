#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "env/periodic_task.h"
#include "meta/feed.h"

namespace predastore::notify {

// The size to which the largest feeds must shrink so that all fit into the total. 0 if they fit.
std::uint64_t fair_feed_limit(std::vector<std::uint64_t> sizes_bytes,
                              std::uint64_t total_max_bytes);

// Deletes the rows of change feeds that have expired, and enforces the limit of all feeds.
class FeedTrimmer final : public PeriodicTask {
 public:
  FeedTrimmer(Clock& clock, meta::Client& meta, std::function<bool()> is_leader,
              std::uint64_t total_max_bytes = meta::kAllFeedsBytes);

  bool is_enabled() const override { return is_leader_(); }

 private:
  enum class Pending : std::uint8_t { keep, drop };

  Task<Result<void>> run_once() override;
  Task<Result<void>> trim(meta::pb::Feed* feed, std::uint64_t bytes_max, Pending pending);

  Clock& clock_;
  meta::Client& meta_;
  std::function<bool()> is_leader_;
  std::uint64_t total_max_bytes_;
};

}  // namespace predastore::notify
