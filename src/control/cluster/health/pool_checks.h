#pragma once

#include <vector>

#include "cluster/health/data_loss.h"
#include "cluster/health/report.h"

namespace predastore::cluster {

struct PoolRoom {
  bool is_full = false;
  std::optional<Pool> overflows_to;
};
// `part` is one of `parts`, which are pool_reports().
PoolRoom room_of(const ClusterReport& part, const std::vector<ClusterReport>& parts);

// The needs of the pool's data, and the problems of its data, space, schemes and zones.
Health check_pool(const ClusterReport& part, const std::vector<ClusterReport>& parts,
                  const PoolRoom& room, const Layout& layout, const LossEvidence& evidence);

// Reports drives and rings that disagree, as they do for seconds after a drive was added.
void check_pool_rings(const ClusterReport& report, Health& health);

}  // namespace predastore::cluster
