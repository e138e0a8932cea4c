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

// Where a bucket is after `options`. A scheme that an operator has named stays in another pool.
meta::Selection selection_after(const meta::Topology& topology, meta::Selection before,
                                const meta::BucketOptions& options, bool is_rs_named);
// For a scheme that no operator has named. Conflict if `user` would lose all its parity.
Result<void> check_keeps_parity(const std::string& user, RsConfig before, meta::Selection after);
// What the class requests for existing and new buckets.
Result<meta::Selections> class_selections(const meta::Topology& topology,
                                          const std::vector<BucketRecord>& buckets,
                                          const StorageClass& storage_class, RsConfig usual_rs,
                                          bool is_forced);

// The pure part: returns the rings to replace. `usual_rs` is the scheme of new buckets.
Result<std::vector<RingRecord>> plan_choice(meta::Topology topology,
                                            const repair::DriveCounts& drives,
                                            meta::Selections chosen, RsConfig usual_rs,
                                            bool is_forced);

}  // namespace predastore::cluster
