#pragma once

#include <map>
#include <string>
#include <vector>

#include "cluster/health/peers.h"
#include "cluster/topology/ring_fitter.h"
#include "meta/meta_service.h"
#include "repair/shape/pool_rings.h"

namespace predastore::cluster {

// Failed drives count, because they are expected to be replaced.
repair::DriveCounts count_drives(const NodeStatuses& statuses);
repair::DriveCounts count_drives(const ClusterReport& report);
// The nodes with a drive in `pool`, each with only those drives.
NodeStatuses statuses_in_pool(NodeStatuses statuses, Pool pool);

// Whether a drive that stays in service is outside `default`.
bool has_labels(const NodeStatus& status);
// The first pool is created by a member with a drive in it, so that a cluster without labels polls
// nothing. From then on, the leader follows the drives.
bool should_follow_pools(const meta::Topology& topology, const NodeStatus& own, bool is_leader);
// The classes whose pool is too small for the parity that they inherit, each with one such bucket.
// None if each pool has its own scheme.
std::map<std::string, std::string> weakened_classes(const meta::Topology& topology,
                                                    const std::vector<BucketRecord>& buckets);

// Makes the rings follow the labels of the drives. Every step compares an epoch, so several nodes
// may do this concurrently. Used on one loop.
class PoolFollower {
 public:
  struct Facts {
    meta::Topology topology;
    NodeStatuses statuses;
    std::vector<BucketRecord> buckets;  // empty in a cluster without labels
  };
  PoolFollower(Environment env, RingFitter::Options fit, meta::MetaService& meta, Peers& peers,
               bool is_rs_automatic)
      : env_(env),
        meta_(meta),
        peers_(peers),
        fitter_(env, fit, meta, peers),
        is_rs_automatic_(is_rs_automatic) {}
  PoolFollower(Environment env, const ClusterView& view);

  // Returns the facts after the changes. A ring with unchanged nodes switches from drives to nodes
  // only with `may_narrow`, because an operator may be about to select a wider scheme.
  Task<Result<Facts>> follow(bool may_narrow);

 private:
  Task<Result<Facts>> fetch_facts();
  // These return whether they changed anything.
  Task<Result<bool>> change_rings(const Facts* facts, bool may_narrow);
  Task<Result<bool>> leave_default(const Facts* facts);
  Task<Result<bool>> change_defaults(const Facts* facts);
  Task<Result<void>> replace_ring(const Facts* facts, RingRecord ring);
  Instant deadline() const { return env_.clock.now() + 10s; }

  Environment env_;
  meta::MetaService& meta_;
  Peers& peers_;
  RingFitter fitter_;
  const bool is_rs_automatic_;
};

}  // namespace predastore::cluster
