#pragma once

#include <optional>
#include <vector>

#include "cluster/health/cluster_view.h"
#include "cluster/topology/pool_follower.h"

// Checks an operator's choice of a pool or scheme before it is stored, and prepares the rings: a
// drive that was just added counts, and a pool with too few nodes is switched to drives.
// InvalidArgument: an unknown pool. Conflict: a scheme does not fit, or the choice needs `force`.
namespace predastore::cluster {

struct PoolChooser {
  Environment env;
  const ClusterView& view;
  bool is_forced = false;
};

// The bucket need not exist yet.
Task<Result<void>> check_bucket_choice(PoolChooser chooser, meta::BucketOptions options);
Task<Result<void>> check_class_choice(PoolChooser chooser, meta::StorageClassChange change);
Task<Result<void>> check_pool_choice(PoolChooser chooser, meta::PoolChange change);

// The pure part: returns the rings to replace. `usual_rs` is the scheme of new buckets.
Result<std::vector<RingRecord>> plan_choice(meta::Topology topology,
                                            const repair::DriveCounts& drives,
                                            meta::Selections chosen, RsConfig usual_rs,
                                            bool is_forced);

}  // namespace predastore::cluster
