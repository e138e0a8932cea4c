#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include "chunk/chunk_service.h"
#include "env/environment.h"
#include "env/periodic_task.h"
#include "env/sync.h"
#include "meta/meta_service.h"
#include "repair/healing/chunk_repair.h"
#include "repair/healing/healer.h"
#include "repair/jobs/chunk_mover.h"
#include "shard/shard_service.h"

namespace predastore::repair {

struct RepairOptions {
  HealOptions heal;
  ChunkRepairOptions chunk;
  Duration report_interval = 1s;  // in which what reads met is gathered
  Duration garbage_interval = 5s;
  // Of the queue, from which collecting garbage does not rest for clients any more.
  std::uint64_t garbage_pending_max = 100'000;
  // Garbage on a node that does not answer waits for it for so long; after that, only the shards of
  // so many chunks do, and the node's sweep removes the rest.
  Duration garbage_patience = 60s;
  std::size_t garbage_waiting_max = 1024;
  Duration call_timeout = 10s;
  // Succeeds when a restore from the drives can no longer refer to the garbage that was queued so
  // far, of which the newest has this write epoch. May be empty.
  std::function<Task<Result<void>>(WriteEpoch newest, Instant deadline)> wait_for_journal{};
};

// The repair of a cluster, on the loop of one node: what every node does (tells the queue what
// reads met, repairs the chunks that it is asked to), and what the node does for which `is_active`
// says so (the leader of the metadata): heals, see Healer, and removes the shards that the garbage
// queue names. All of it can be done twice or by two nodes at once and stays right: a layout is
// changed by comparison, a removal names a generation.
class Repairer {
 public:
  // What clients want of this node, and of the whole cluster; may be empty.
  struct Loads {
    jobs::Throttle::Load node;
    jobs::Throttle::Load cluster;
  };

  // Everything given by reference outlives this.
  Repairer(Environment env, RepairOptions options, meta::MetaService& meta,
           chunk::ChunkService& chunks, shard::ShardService& shards, HealNodes& nodes,
           std::function<bool()> is_active, Loads loads = {});

  Task<void> run();  // until stop()
  void stop();

  // One look at each queue, whoever is active; for tests and commands.
  Task<Result<std::size_t>> repair_once() { return healer_.heal_once(); }  // chunks repaired
  Task<Result<std::size_t>> collect_once();  // garbage items that are done

  // A shard that proved damaged in a read: into the repair queue, soon, deduplicated. On the loop.
  void report_damage(const ShardKey& key);
  // Of these, what is not in the repair queue yet.
  std::size_t reports_waiting() const { return reports_.size() + reports_under_way_.size(); }
  // One chunk, as another node asks for it.
  Task<Result<RepairAnswer>> repair(RepairOrder order) { return chunk_repair_.repair(order); }
  Task<Result<BatchAnswers>> repair_batch(RepairBatch batch) {
    return chunk_repair_.repair_batch(std::move(batch));
  }
  Task<Result<std::uint64_t>> move_chunk(MoveOrder order) {
    return mover_.execute(std::move(order));
  }
  Task<Result<CopiedChunk>> copy_chunk(CopyOrder order);

  HealStatus status() const;

  const Healer& healer() const { return healer_; }

 private:
  Task<void> run_garbage();
  // What it rests after a round that took so long, for clients come first.
  Duration rest_after(Duration took) const;
  Task<void> run_reports();
  using Holder = std::pair<NodeId, Pool>;  // the drives of a node in one pool

  // What one holder is to remove, of all items.
  struct NodeShare {
    std::vector<shard::ShardRemoval> removals;
    std::vector<std::uint64_t> items;
    bool is_removed = false;
  };
  struct GarbageRound {
    std::map<Holder, NodeShare> shares;
    std::map<std::uint64_t, std::set<Holder>> waits;     // of each item, for which nodes
    std::map<std::uint64_t, std::size_t> layout_counts;  // of each item
    std::set<Holder> abandoned;  // some of their shards are left to their sweeps
  };
  GarbageRound share_out(const std::vector<meta::GarbageItem>& items);
  Task<void> remove_share(Holder holder, NodeShare* share);
  std::vector<std::uint64_t> settle(GarbageRound& round);
  void leave_to_sweeps(GarbageRound& round);

  Environment env_;
  RepairOptions options_;
  meta::MetaService& meta_;
  chunk::ChunkService& chunks_;
  shard::ShardService& shards_;
  std::function<bool()> is_active_;
  Loads loads_;
  ChunkRepair chunk_repair_;
  ChunkMover mover_;
  Healer healer_;
  StopSignal stop_;
  Signal reported_;
  std::set<ShardKey> reports_;
  std::set<ShardKey> reports_under_way_;  // told, and not yet answered
  // Of items that wait for a node: the nodes that have done their part, so that it is asked once.
  std::map<std::uint64_t, std::set<Holder>> cleaned_;
  std::set<NodeId> departed_;  // what they have is of no interest any more
  // Since when garbage cannot be removed from a node, for want of an answer.
  std::map<Holder, Instant> garbage_stuck_since_;
  std::set<Holder> asked_to_sweep_;    // since they became stuck
  std::uint64_t garbage_pending_ = 0;  // items, at the last round
};

}  // namespace predastore::repair
