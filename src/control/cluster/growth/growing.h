#pragma once

#include <functional>

#include "cluster/health/peers.h"
#include "env/task_list.h"
#include "jobs/job_runner.h"
#include "lifecycle/job.h"
#include "lifecycle/scheduler.h"
#include "meta/meta_service.h"
#include "repair/jobs/conversion.h"
#include "repair/jobs/copy_workers.h"
#include "repair/jobs/rebalancer.h"
#include "repair/jobs/rs_migration.h"
#include "repair/restore/bucket_restore.h"

namespace predastore::cluster {

// Drops the ring epochs that no layout refers to.
class RingCleanup final : public PeriodicTask {
 public:
  RingCleanup(Environment env, meta::MetaService& meta, const Peers& peers)
      : PeriodicTask(env.clock, {.name = "ring-cleanup", .interval = 60s}),
        env_(env),
        meta_(meta),
        peers_(peers) {}
  bool is_enabled() const override { return peers_.self().is_leader(); }

 private:
  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override { return now + task_schedule().interval; }

  Environment env_;
  meta::MetaService& meta_;
  const Peers& peers_;
};

// Starts another rebalance for uploads that began before a ring change and ended after its
// rebalance. The chunks must be seen twice, because a ring change starts a job itself.
class LateChunks final : public PeriodicTask {
 public:
  LateChunks(Environment env, meta::MetaService& meta, const Peers& peers, bool is_rs_automatic)
      : PeriodicTask(env.clock, {.name = "late-chunks", .interval = kBackoffMin}),
        env_(env),
        meta_(meta),
        peers_(peers),
        is_rs_automatic_(is_rs_automatic) {}

 private:
  static constexpr Duration kBackoffMin = 10s;
  static constexpr Duration kBackoffMax = 640s;

  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override { return now + (was_seen_ ? kBackoffMin : backoff_); }
  Task<bool> has_late_chunks();

  Environment env_;
  meta::MetaService& meta_;
  const Peers& peers_;
  const bool is_rs_automatic_;
  Duration backoff_ = kBackoffMin;
  bool was_seen_ = false;
};

// The leader's jobs and tasks that move data after a change of the ring or of a scheme.
class Growing {
 public:
  struct Services {
    meta::MetaService& meta;
    chunk::ChunkService& chunks;
    shard::ShardService& shards;
    repair::HealNodes& nodes;
    std::function<void(const ShardKey&)> on_damage;
    jobs::Throttle::Load load;     // what clients want of the cluster; may be empty
    bool is_rs_automatic = false;  // see automatic_growth.h: a migration goes before a rebalance
    repair::JournalCheck check_journal{};
  };
  // All outlive this.
  Growing(Environment env, const Peers& peers, Services services);

  void start(TaskList& tasks);
  jobs::JobRunner& job_runner() { return runner_; }

 private:
  RingCleanup ring_cleanup_;
  LateChunks late_chunks_;
  jobs::JobRunner runner_;
  repair::CopyWorkers copy_workers_;
  repair::RsMigration migration_;
  repair::Rebalancer rebalancer_;
  repair::BucketRestore bucket_restore_;
  repair::ConversionJob conversion_;
  repair::ConversionScheduler conversion_scheduler_;
  lifecycle::LifecycleJob lifecycle_job_;
  lifecycle::Scheduler lifecycle_scheduler_;
};

}  // namespace predastore::cluster
