#pragma once

#include <cstddef>
#include <optional>

#include "jobs/job_runner.h"
#include "jobs/worker_pool.h"
#include "repair/drive_budget.h"
#include "repair/healing/healer.h"
#include "repair/jobs/copy_order.h"

namespace predastore::repair {

// Distributes the chunks of migrations and class transitions over all nodes, within a DriveBudget
// and the optional job rate. Workers only write shards; the leader commits their layouts. Used on
// the leader's home loop.
class CopyWorkers {
 public:
  // The references outlive this. `load`: the client load of the cluster; may be empty.
  CopyWorkers(Environment env, meta::MetaService& meta, HealNodes& nodes,
              jobs::Throttle::Load load = {});

  // Reads the settings and the nodes that are up, at most once a second.
  Task<Result<void>> refresh();
  // How many chunks the nodes copy concurrently.
  std::size_t slot_count() const;

  // Waits for a free worker and has it copy the chunk. Cancelled comes only from `control`. After
  // an error the worker may still be writing, so a retry must use a new object id.
  Task<Result<CopiedChunk>> copy(jobs::JobControl* control, ChunkLayout source, CopyOrder order);

 private:
  Task<Result<void>> charge(jobs::JobControl* control, const ChunkLayout& source,
                            const chunk::ChunkTarget& target);
  Task<Result<void>> poll(jobs::JobControl* control);
  std::size_t slots_of(NodeId node) const;

  Environment env_;
  meta::MetaService& meta_;
  HealNodes& nodes_;
  jobs::Throttle::Load load_;
  DriveBudget budget_;
  jobs::WorkerPool pool_;
  std::optional<Instant> refreshed_at_;
  bool has_rate_limit_ = false;
};

}  // namespace predastore::repair
