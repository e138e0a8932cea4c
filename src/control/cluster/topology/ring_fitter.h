#pragma once

#include <vector>

#include "cluster/health/peers.h"
#include "cluster/health/report.h"
#include "env/environment.h"
#include "meta/meta_service.h"

namespace predastore::cluster {

class ClusterView;

// Gathers the inputs of ring::fit_weights() from the cluster, and runs it off the event loop.
class RingFitter {
 public:
  struct Options {
    RsConfig rs;  // of new buckets
    double near_full_share = 0;
    double full_share = 0;
  };
  // All outlive this.
  RingFitter(Environment env, Options options, meta::MetaService& meta, Peers& peers)
      : env_(std::move(env)), options_(options), meta_(meta), peers_(peers) {}
  RingFitter(Environment env, const ClusterView& view);

  Task<Result<bool>> is_enabled() const;
  // Fits a successor of a pool's ring. Returns it unchanged while balancing is off.
  Task<Result<RingRecord>> fit(RingRecord ring) const;

  // Pings the members. The report has only those that respond, and only their drives.
  Task<ClusterReport> fetch_drives(const meta::Topology& topology) const;
  // The pool's scheme with the most data, followed by those with at least half as much.
  Task<Result<std::vector<RsConfig>>> fetch_main_schemes(const meta::Topology& topology,
                                                         Pool pool) const;

 private:
  Instant deadline() const { return env_.clock.now() + 10s; }

  Environment env_;
  Options options_;
  meta::MetaService& meta_;
  Peers& peers_;
};

// Omits the drives of other pools. Unlike pool_report(), it needs no metadata in the report.
ClusterReport with_drives_of(ClusterReport report, Pool pool);

}  // namespace predastore::cluster
