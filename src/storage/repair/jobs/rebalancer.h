#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "meta/ring_settlement.h"
#include "repair/drive_budget.h"
#include "repair/healing/healer.h"
#include "repair/healing/object_names.h"
#include "repair/jobs/chunk_mover.h"
#include "repair/jobs/empty_node.h"

namespace predastore::repair {

struct RebalanceOptions {
  std::uint32_t page_layouts = 256;  // looked at in one step of the cursor
  // Chunks that are moved at the same time from and to each node; more if it has many drives.
  std::size_t at_once = 8;
  Duration call_timeout = 10s;
  Duration order_timeout = 650s;  // longer than MoveOptions allow a node
  jobs::JobPassOptions passes{.failure = "chunks could not be moved"};
  JournalCheck check_journal{};
};

// Brings every chunk to where the current ring of its pool wants it, whatever its epoch: after
// nodes came or went, and off nodes that are draining or have departed. Passes are made until one
// finds nothing to move.
//
// The leader only plans: the destination of a shard runs the ChunkMover. A layout whose shards stay
// keeps its old epoch, and the last pass is recorded as the meta::RingSettlement.
//
// Shards do not move to a node that is down and rebuilt elsewhere. Its return starts a rebalance.
// Moves to a full node wait for a later pass, so shards leave that node first.
class Rebalancer {
 public:
  // All outlive this. `on_damage`: into the repair queue. `load` may be empty.
  Rebalancer(Environment env, RebalanceOptions options, meta::MetaService& meta,
             chunk::ChunkService& chunks, shard::ShardService& shards, HealNodes& nodes,
             std::function<void(const ShardKey&)> on_damage, jobs::Throttle::Load load = {});

  // The work of a JobKind::rebalance. `control` outlives the call. Its progress counts in items the
  // shards that were moved.
  Task<Result<void>> run(jobs::JobControl* control);

 private:
  struct PoolView {
    ring::Ring ring;
    std::set<NodeId> up;  // with a working drive in the pool
    Detour detour;
  };
  struct Pass : jobs::JobPass {
    jobs::JobControl* control = nullptr;
    RingEpoch last_epoch;
    std::map<Pool, PoolView> pools;
    std::set<NodeId> closed;  // draining or departed
    ChunkMover::Context context;
    bool has_rate_limit = false;
    std::map<ObjectId, Error> damaged_ids;
    std::multiset<std::pair<NodeId, Pool>> busy;  // Plan::nodes of the moves in flight
  };
  struct Plan {
    ChunkLayout layout;
    RingEpoch ring_epoch;
    std::vector<NodeId> wanted;  // empty: the ring is too small
    std::vector<ShardMove> moves;
    std::vector<DriveUse> uses;
    std::vector<NodeId> nodes;     // that it occupies; the zero id stands for the leader
    std::optional<NodeId> worker;  // none: this node, without an order
    bool is_optional = false;      // a failure does not count
  };

  Task<Result<jobs::JobPass>> one_pass(jobs::JobControl* control, meta::RingSettlement* seen);
  static std::string conditions_of(const Pass& pass, std::uint64_t change_count);
  Task<Result<void>> scan(Pass* pass, TaskGroup* tasks);
  Task<Result<void>> refresh(Pass* pass);
  Task<Result<void>> wait_for_journal(Pass* pass);
  Task<void> report_damage(Pass* pass);
  void note_full_nodes(const ChunkLayout& layout, Pass& pass) const;
  std::optional<Plan> plan(ChunkLayout layout, const Pass& pass) const;
  bool can_return_home(const std::vector<ShardMove>& moves, const PoolView& pool) const;
  static void assign(Plan& plan, const Pass& pass);
  Task<Result<void>> wait_for_turn(Pass* pass, const Plan* plan);
  Task<void> run_move(Pass* pass, Plan plan);
  Task<Result<void>> try_move(Pass* pass, const Plan* plan);
  std::optional<NodeId> full_destination(const Plan& plan) const;
  bool expects_room(const Plan& plan) const;
  Result<void> take_room(const Plan& plan);
  Instant call_deadline() const { return env_.clock.now() + options_.call_timeout; }

  Environment env_;
  RebalanceOptions options_;
  meta::MetaService& meta_;
  chunk::ChunkService& chunks_;
  HealNodes& nodes_;
  ChunkMover mover_;
  ObjectNames names_;
  DriveBudget budget_;
  Signal move_ended_;
  std::map<std::pair<NodeId, Pool>, Instant> relieved_at_;  // when a shard last left
};

}  // namespace predastore::repair
