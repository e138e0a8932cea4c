#pragma once

#include <atomic>
#include <map>
#include <utility>

#include "cluster/growth/automatic_growth_plan.h"
#include "cluster/growth/scheme_growth.h"
#include "cluster/health/peers.h"
#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"

namespace predastore::cluster {

// The Reed-Solomon scheme of new buckets, and what follows from it where nobody chose one
// (`rs.automatic`): a cluster begins with one node and 1+0. The leader puts the second and the
// third node into the ring as soon as they run, gives the buckets 1+1 and then 2+1, and has stored
// objects follow in the background. Buckets whose scheme somebody chose stay as they are. The
// drives of a node that is alone do as well as nodes, and with three nodes they do not matter any
// more. In a large cluster new buckets get 3+2, and existing ones are not migrated.
//
// In every ring by drive, also where somebody chose the scheme, the leader keeps the number of
// drives right. It also makes the rings follow the pools of the drives. Each pool has its own
// scheme.
//
// The ring changes without a rebalance: first the migration writes each object anew, on the new
// nodes. A rebalance would spread chunks without parity over several nodes, and the loss of any of
// these would be a loss of data. It comes afterwards, for what the migration has left.
//
// Used on one loop.
class AutomaticGrowth final : public PeriodicTask {
 public:
  struct Options {
    RsConfig rs;
    bool is_rs_automatic = false;
    double near_full_share = 0;
    bool takes_all_nodes = false;  // a peer list declares the ring, so there are no spare nodes
    double full_share = 0.95;
  };
  // All outlive this.
  AutomaticGrowth(Environment env, Options options, meta::MetaService& meta, Peers& peers);

  bool is_enabled() const override;

  bool is_automatic() const { return is_automatic_; }
  RsConfig rs() const;  // any thread
  // Whether rs() reflects the rings up to this epoch.
  bool has_seen(RingEpoch epoch) const { return !is_automatic_ || chosen_epoch_ >= epoch; }

 private:
  RsConfig target_rs() const { return rs_; }  // to which existing buckets are raised
  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  Task<void> choose_schemes(meta::Topology topology);
  Task<Result<void>> take_in(meta::Topology topology, Instant deadline);
  Task<Result<void>> follow_drives(RingRecord ring, std::vector<NodeRecord> nodes,
                                   Instant deadline);
  Task<NodeStatuses> ask_all(const std::vector<NodeRecord>& nodes);
  Task<Result<void>> follow_pools(meta::Topology topology);

  Environment env_;
  const bool is_automatic_;
  const double near_full_share_;
  const double full_share_;
  const std::size_t nodes_max_;  // that enter the ring automatically
  meta::MetaService& meta_;
  Peers& peers_;
  std::atomic<RsConfig> rs_;
  std::atomic<bool> is_large_ = false;
  bool is_said_ = false;     // in this run, that nothing may fail
  bool is_by_node_ = false;  // where somebody chose the scheme: then only pools can change
  std::map<Pool, SchemeGrowth> schemes_;
  RingEpoch chosen_epoch_{};
  Instant follow_pools_at_{};
  RingEpoch stable_epoch_{};
  Instant narrow_at_{};
  std::map<std::string, std::string> weakened_classes_;  // already logged
  // Rings that were refused.
  Instant by_node_again_at_{};
  std::map<NodeId, std::uint32_t> refused_drives_;
  Instant drives_again_at_{};
};

}  // namespace predastore::cluster
