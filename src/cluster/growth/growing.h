#pragma once

#include <functional>

#include "env/sync.h"
#include "meta/meta_service.h"
#include "repair/jobs/job_runner.h"
#include "repair/jobs/rebalancer.h"
#include "repair/jobs/rs_migration.h"

namespace predastore::node {

// What a node does for a cluster that changes: the runner of jobs and the work of each kind, wired,
// the end of ring epochs that nothing names any more, and another rebalance for uploads that
// ended after theirs. By the node for which `is_active` says
// so.
class Growing {
 public:
  struct Services {
    meta::MetaService& meta;
    chunk::ChunkService& chunks;
    shard::ShardService& shards;
    std::function<void(const ShardKey&)> on_damage;
    repair::Throttle::Load load;   // what clients want of the cluster; may be empty
    bool is_rs_automatic = false;  // see automatic_growth.h: a migration goes before a rebalance
  };
  // All outlive this.
  Growing(Environment env, NodeId self, Services services, std::function<bool()> is_active);

  Task<void> run();  // until stop()
  void stop();

 private:
  Task<void> drop_old_rings();
  Task<void> drop_once();
  Task<void> place_late_chunks();
  Task<bool> has_late_chunks();

  Environment env_;
  meta::MetaService& meta_;
  const bool is_rs_automatic_;
  std::function<bool()> is_active_;
  bool is_stopping_ = false;
  Signal stopped_;
  repair::JobRunner runner_;
  repair::RsMigration migration_;
  repair::Rebalancer rebalancer_;
};

}  // namespace predastore::node
