#pragma once

#include <map>
#include <optional>

#include "cluster/health/report.h"
#include "env/environment.h"
#include "model/degraded_writes.h"

namespace predastore::cluster {

// What clients can still write to a pool, given one of pool_reports().
ring::Capacity writable_space(const ClusterReport& part, DegradedWrites policy);

// Fills ClusterReport::space. Used on the home loop.
class SpaceSurvey {
 public:
  SpaceSurvey(Environment env, meta::MetaService& meta) : env_(env), meta_(meta) {}

  // Keeps the previous values if the metadata is unavailable.
  Task<void> read_settings(Instant deadline);
  Task<void> measure(ClusterReport* report);

 private:
  struct Gain {
    RingEpoch epoch;
    Instant expires_at;
    std::uint64_t bytes = 0;
  };
  Task<std::uint64_t> balancing_gain(const ClusterReport* part, RingRecord record);

  Environment env_;
  meta::MetaService& meta_;
  std::optional<int> balancing_ = 1;  // see settings::kBalancing
  DegradedWrites degraded_writes_ = DegradedWrites::protect;
  std::map<Pool, Gain> gains_;
};

}  // namespace predastore::cluster
