#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "env/periodic_task.h"
#include "jobs/job_runner.h"
#include "meta/redundancy.h"
#include "repair/healing/healer.h"
#include "repair/jobs/part_mover.h"

namespace predastore::repair {

// Rewrites the parts that were stored with a narrowed scheme during an outage, or that overflowed
// to another pool. Apply has queued their keys, so no bucket is scanned.
class ConversionJob {
 public:
  // All outlive this.
  ConversionJob(Environment env, PartMoverOptions options, meta::MetaService& meta,
                chunk::ChunkService& chunks);

  // The work of a JobKind::conversion. `control` outlives the call.
  Task<Result<void>> run(jobs::JobControl* control);

 private:
  Task<Result<jobs::JobPass>> run_pass(jobs::JobControl* control);
  bool is_full(const RingRecord* ring, std::size_t width) const;
  Task<void> run_entry(jobs::JobControl* control, jobs::JobPass* pass, SemaphoreHold slot,
                       meta::Conversion entry);
  Task<Result<std::uint64_t>> convert_uploads(jobs::JobControl* control, meta::Conversion entry);
  Task<Result<std::uint64_t>> convert_versions(jobs::JobControl* control, meta::Conversion entry);
  Instant call_deadline() const { return env_.clock.now() + options_.call_timeout; }

  Environment env_;
  PartMoverOptions options_;
  meta::MetaService& meta_;
  chunk::ChunkService& chunks_;
  // Keys with a lower sequence were found to wait only for space. While their pool is full, they
  // are examined again only at `examine_all_at_`, because they may be most of a bucket.
  std::uint64_t examined_below_ = 0;
  std::uint64_t next_examined_below_ = 0;  // after the current pass
  Instant examine_all_at_{};
};

// On the leader: starts a conversion as soon as enough nodes can store the intended scheme. It also
// starts the migrations that gateways of releases before 0.6.0 have requested in the settings.
class ConversionScheduler final : public PeriodicTask {
 public:
  // The references outlive this.
  ConversionScheduler(Environment env, meta::MetaService& meta, HealNodes& nodes,
                      std::function<bool()> is_leader);

  bool is_enabled() const override { return is_leader_(); }

 private:
  Task<Result<void>> run_once() override;
  Task<Result<void>> start_conversion(meta::ClusterState state, Instant deadline);
  Task<Result<void>> start_migrations(RingRecord ring, Instant deadline);
  Task<std::size_t> count_open_places(RingRecord ring, Instant deadline);

  Environment env_;
  meta::MetaService& meta_;
  HealNodes& nodes_;
  std::function<bool()> is_leader_;
  // The last job that failed or was cancelled, and the queue's sequence when that was noticed.
  JobId ended_job_;
  std::uint64_t ended_sequence_ = 0;
  Instant ended_at_{};
};

}  // namespace predastore::repair
