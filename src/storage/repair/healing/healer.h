#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "env/sync.h"
#include "jobs/throttle.h"
#include "meta/meta_service.h"
#include "repair/healing/evacuation.h"
#include "repair/healing/heal_options.h"
#include "repair/healing/heal_status.h"
#include "repair/healing/misplacements.h"
#include "repair/healing/outages.h"
#include "repair/healing/repair_backlog.h"
#include "repair/healing/repair_order.h"
#include "repair/jobs/copy_order.h"
#include "repair/pass_position.h"

namespace predastore::repair {

// The nodes of the cluster, as healing needs them. Outlives who uses it.
class HealNodes {
 public:
  virtual ~HealNodes() = default;
  // Those that respond and have a working drive.
  virtual Task<std::set<NodeId>> up(Instant deadline) = 0;
  virtual PoolCapacities capacities() const = 0;  // of the same nodes
  // Has a node repair a chunk. An error: it did not, or its answer was lost.
  virtual Task<Result<RepairAnswer>> repair(NodeId worker, RepairOrder order, Instant deadline) = 0;
  virtual Task<Result<BatchAnswers>> repair_batch(NodeId worker, RepairBatch batch,
                                                  Instant deadline) = 0;
  // The same for a move. Returns the transferred bytes.
  virtual Task<Result<std::uint64_t>> move_chunk(NodeId worker, MoveOrder order,
                                                 Instant deadline) = 0;
  // The same for a copy. Never repeated: two workers must not write one chunk.
  virtual Task<Result<CopiedChunk>> copy_chunk(NodeId worker, CopyOrder order,
                                               Instant deadline) = 0;
};

// Heals the cluster, on the node for which `is_active` says so (the leader of the metadata). It
// works in rounds, takes the chunks with the least redundancy first, and has all nodes repair them
// within the DriveBudget and an optional rate limit. A round ends early when nodes fail or return.
// It also rebuilds the shards of nodes that stay down (Outages), and last of all spreads chunks
// over the zones (Misplacements). Nothing is deleted here. On one loop.
class Healer final : public PeriodicTask {
 public:
  // Everything given by reference outlives this. `load`: what clients want of the whole cluster.
  Healer(Environment env, HealOptions options, meta::MetaService& meta, HealNodes& nodes,
         std::function<bool()> is_active, jobs::Throttle::Load load);

  // One round, whoever is active; how many chunks were repaired. Everything is tried.
  Task<Result<std::size_t>> heal_once();

  HealProgress progress() const;
  std::uint64_t entries_read() const { return backlog_.entries_read(); }  // of the queue

 private:
  // A node can be down for one pool only.
  struct PoolOutages {
    PoolOutages(Clock& clock, const HealOptions& options, meta::MetaService& meta,
                RepairPlanner& planner)
        : evacuation(clock, options, meta, planner),
          outages(clock, options, meta, planner, evacuation) {}
    Evacuation evacuation;
    Outages outages;
  };

  struct Work {
    PendingChunk chunk;
    RepairOrder order;
  };
  // The nodes that receive the rebuilt shards of a chunk, and its pool.
  using Destinations = std::pair<std::vector<NodeId>, Pool>;
  struct Round;

  Task<Result<std::size_t>> round();
  Task<Result<void>> resume_progress();
  Task<void> store_progress();
  Task<Result<void>> refresh();
  Task<Result<void>> refresh_pool(Pool pool, NodeCapacities capacities, RepairSettings settings);
  Evacuation* most_urgent_evacuation();
  std::optional<PendingChunk> next_chunk();
  Task<std::size_t> work_off();
  Task<bool> dispatch(PendingChunk chunk, Round* round);
  bool is_batchable(const PendingChunk& chunk, const Destinations& to) const;
  Task<void> add_to_batch(Work work, Destinations to, Round* round);
  Task<void> start_open_batches(Round* round);
  Task<void> start_batch(std::vector<Work> works, Destinations to, Round* round);
  Task<bool> start_one(Work work, Destinations to, Round* round);
  Task<void> run_batch(std::vector<Work> works, Destinations to, std::uint8_t streams,
                       Round* round);
  Task<void> run_one(Work work, NodeId worker, Destinations to, Round* round);
  void occupy(NodeId worker, const Destinations& to, std::size_t streams);
  void release(NodeId worker, const Destinations& to, std::size_t streams);
  void note(Work work, NodeId worker, Result<RepairAnswer> answer, Round& round);
  Task<void> pace(const PendingChunk& chunk, RepairOrder* order);
  std::vector<NodeId> destinations_of(const PendingChunk& chunk, const RepairOrder& order) const;
  bool is_any_saturated(const std::vector<NodeId>& destinations, Pool pool) const;
  Task<bool> is_round_over(Instant began);
  std::optional<NodeId> free_worker(const ChunkLayout& layout) const;
  Task<Result<void>> run_once() override;
  Instant call_deadline() const { return env_.clock.now() + options_.call_timeout; }

  Environment env_;
  HealOptions options_;
  meta::MetaService& meta_;
  HealNodes& nodes_;
  std::function<bool()> is_active_;
  jobs::Throttle throttle_;
  DriveBudget budget_;
  Signal worker_freed_;
  std::map<NodeId, std::size_t> busy_;                // chunks that a node repairs now
  std::multiset<std::pair<NodeId, Pool>> receiving_;  // one for each shard being written
  meta::ClusterState cluster_;
  Instant settings_read_;
  std::optional<Instant> began_;  // since when there is something to heal
  HealProgress progress_;
  std::set<NodeId> up_;
  PoolPlanners planners_;
  RepairBacklog backlog_;
  Misplacements misplacements_;
  PassPosition stored_progress_;
  std::optional<std::uint64_t> stored_chunks_done_;  // none until this leader has read it
  std::map<Pool, PoolOutages> pools_;
  bool have_nodes_changed_ = false;                       // since the round began
  bool has_drive_arrived_ = false;                        // likewise
  std::deque<std::pair<Instant, std::uint64_t>> lately_;  // bytes by the time of their repair
};

}  // namespace predastore::repair
