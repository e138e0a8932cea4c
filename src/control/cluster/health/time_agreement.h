#pragma once

#include <optional>
#include <vector>

#include "cluster/health/cluster_time.h"
#include "meta/service/entry_time.h"

namespace predastore::cluster {

// Decides whether the time of a log entry may become the safe time, by which locks end and objects
// expire. The witnesses are the voters' clocks, or the clocks of all nodes if only one node votes.
// The only node of a cluster has its monotonic clock as its only witness. Used on one loop.
class TimeAgreement {
 public:
  static constexpr Duration kTolerance = 5s;

  TimeAgreement(Clock& clock, const ClusterTime& time) : clock_(clock), time_(time) {}

  // For the leader. Until `are_nodes_known`, a node that knows of no others may still have some.
  meta::EntryTime entry_time(const meta::TimeBasis& basis, bool are_nodes_known);
  // The time that a majority of the witnesses has now.
  std::optional<WallTime> majority_time(const std::vector<NodeId>& voters) const;
  // How far the clock of a cluster's only node is ahead of the trusted time, while it is
  // distrusted.
  std::optional<Duration> distrusted_step() const;

 private:
  // A wall clock minus the monotonic clock. It changes only when the wall clock is stepped.
  using Offset = Duration;
  struct Step {
    Offset offset;
    Duration size;
    Instant trusted_from;
  };

  Offset offset_of(WallTime time) const;
  void note_safe_time(std::optional<WallTime> safe_time);
  bool check_own_clock(Offset own);
  WallTime estimate() const;

  Clock& clock_;
  const ClusterTime& time_;
  std::optional<WallTime> safe_time_;
  std::optional<Offset> safe_offset_;     // a lower bound of the correct offset
  std::optional<Offset> trusted_offset_;  // of the last agreed time of this process
  std::optional<Step> step_;
};

}  // namespace predastore::cluster
