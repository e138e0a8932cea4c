#pragma once

#include "cluster/growth/refit_plan.h"
#include "cluster/health/cluster_view.h"
#include "env/periodic_task.h"

namespace predastore::cluster {

// The leader refits the weights of a healthy ring whose nodes have changed in size, and starts a
// rebalance: at most daily, unless a node is nearly full. Used on one loop.
class AutomaticRefit final : public PeriodicTask {
 public:
  // `view` outlives this.
  AutomaticRefit(Environment env, const ClusterView& view)
      : PeriodicTask(env.clock, {.name = "ring-refit", .interval = 10s}),
        env_(env),
        view_(view),
        meta_(view.sources().meta) {}

  bool is_enabled() const override { return view_.sources().peers.self().is_leader(); }

 private:
  Task<Result<void>> run_once() override;
  // True if it has changed the ring.
  Task<Result<bool>> refit(const meta::Topology& topology, RingRecord ring, ClusterReport drives);
  Task<Result<bool>> may_move_data(const RingRecord& ring, bool is_urgent);
  Instant deadline() const { return env_.clock.now() + 10s; }

  Environment env_;
  const ClusterView& view_;
  meta::MetaService& meta_;
  std::map<Pool, RefitTimer> timers_;
  std::set<RsConfig> stored_schemes_;
};

}  // namespace predastore::cluster
