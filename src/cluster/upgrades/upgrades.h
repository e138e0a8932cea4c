#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/sync.h"
#include "meta/meta_service.h"
#include "meta/service/upgrade.h"
#include "node/status/node_status.h"
#include "rpc/rpc.h"

namespace predastore::node {

struct UpgradeOptions {
  Duration interval = 5s;  // between looks
  Duration wait = 24h;     // see meta::plan_upgrade()
  Duration write_epoch_interval = 60s;

  std::uint64_t epochs_to_wait() const {
    return static_cast<std::uint64_t>(wait / write_epoch_interval);
  }
};

// Raises the feature level of the cluster when all of its nodes know the next one, if this node
// leads; and refuses nodes whose build does not know the level that the cluster has. On one loop.
class Upgrades {
 public:
  struct Access {
    std::function<Task<Result<NodeStatus>>(NodeId node, Instant deadline)> ask;
    std::function<bool()> is_active;  // this node leads
  };
  // All outlive this.
  Upgrades(Environment env, UpgradeOptions options, meta::MetaService& meta, Access access);

  Task<void> run();  // until stop()
  void stop();

  const UpgradeOptions& options() const { return options_; }
  // Whether a node may have this done. Pings are always answered, and what belongs to the replicas'
  // group is left to them: one of an older build stops by itself.
  Result<void> admit(NodeId peer, rpc::MessageType type) const;

 private:
  Task<void> look();
  Task<Result<void>> lead(meta::ClusterState state, meta::UpgradeRecord* record, Instant deadline);
  Task<Result<void>> ask_nodes(std::vector<NodeId> nodes, meta::UpgradeRecord* record,
                               Instant deadline);
  Task<void> ask(NodeId node, Instant deadline, std::map<NodeId, meta::NodeBuild>* builds);
  void note_refused(const meta::ClusterState& state, const meta::UpgradeRecord& record);

  Environment env_;
  UpgradeOptions options_;
  meta::MetaService& meta_;
  Access access_;
  std::map<NodeId, std::string> refused_;  // and why
  bool is_stopping_ = false;
  Signal stopped_;
};

meta::UpgradeFacts upgrade_facts(const meta::ClusterState& state);

}  // namespace predastore::node
