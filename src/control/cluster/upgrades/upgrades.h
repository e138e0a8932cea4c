#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/health/peers.h"
#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"
#include "meta/service/upgrade.h"
#include "raft/replica.h"
#include "rpc/rpc.h"

namespace predastore::cluster {

class Registry;

struct UpgradeOptions {
  Duration interval = 5s;  // between looks
  Duration wait = 24h;     // see meta::plan_upgrade()
  Duration write_epoch_interval = 60s;
  std::string account_id{};  // of the first account, if the cluster has no access records yet
  FeatureLevel lowest_served_level = kLowestServedLevel;
  bool is_read_only = false;  // raises only a level that is not served, and only in memory

  std::uint64_t epochs_to_wait() const {
    return static_cast<std::uint64_t>(wait / write_epoch_interval);
  }
};

// Raises the feature level of the cluster when all of its nodes know the next one, if this node
// leads; and refuses nodes whose build does not know the level that the cluster has. On one loop.
class Upgrades final : public PeriodicTask {
 public:
  // All outlive this.
  Upgrades(Environment env, UpgradeOptions options, meta::MetaService& meta, Peers& peers,
           raft::Replica& replica, const Registry& registry);

  const UpgradeOptions& options() const { return options_; }
  // Whether a node may have this done. Pings are always answered, and what belongs to the replicas'
  // group is left to them: one of an older build stops by itself.
  Result<void> admit(NodeId peer, rpc::MessageType type) const;

 private:
  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  Task<Result<void>> lead(meta::ClusterState state, meta::UpgradeRecord* record, Instant deadline);
  Task<Result<void>> leave_unserved_level(meta::ClusterState state, meta::UpgradeRecord* record,
                                          Instant deadline);
  Task<void> hand_over_to_earlier_release(NodeStatuses statuses);
  Task<Result<void>> record_builds(NodeStatuses statuses, meta::UpgradeRecord* record,
                                   Instant deadline);
  Task<Result<void>> raise(FeatureLevel from, FeatureLevel to, NodeStatuses statuses,
                           meta::UpgradeRecord* record, Instant deadline);
  void note_refused(const meta::ClusterState& state, const meta::UpgradeRecord& record);

  Environment env_;
  UpgradeOptions options_;
  meta::MetaService& meta_;
  Peers& peers_;
  raft::Replica& replica_;
  const Registry& registry_;
  // Only below the lowest served level.
  bool is_unserved_ = false;
  std::string logged_obstacles_;
  Instant follower_looks_at_{};
  Instant hands_over_at_{};
  std::map<NodeId, std::string> refused_;  // and why
};

meta::UpgradeFacts upgrade_facts(const meta::ClusterState& state);

}  // namespace predastore::cluster
