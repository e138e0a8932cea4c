#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "jobs/throttle.h"
#include "repair/drives/balance_plan.h"
#include "repair/drives/shard_moves.h"

namespace predastore::repair {

struct DriveBalanceOptions {
  NodeId self;
  std::string note_path;  // see ShardMoves
  Watermarks watermarks;
  jobs::Throttle::Load load;  // may be empty
  Duration interval = 10s;    // between looks at the drives
  Duration rest = 10min;      // after a pass that could move nothing, unless the drives change
  std::uint64_t bytes_per_second = 64u << 20;  // at most; 0: no limit
  std::size_t page_size = 200;                 // shards whose layouts are read together
  std::size_t moves_at_once = 4;
};

// Moves shards between the drives of this node, so that a new drive takes its share of the others,
// and one that leaves gets empty. On the loop of `env`; run() has ended before it goes.
class DriveBalance final : public PeriodicTask {
 public:
  // `meta` and `drives` outlive this.
  DriveBalance(Environment env, DriveBalanceOptions options, meta::MetaService& meta,
               shard::DriveSet& drives);

  void look_now();  // the drives have changed

  // Why a drive that leaves does not get empty; empty as long as it does.
  std::string obstacle_of(const DriveId& drive) const;
  // Whether the last pass over a leaving drive met a damaged shard.
  bool waits_for_repair(const DriveId& drive) const { return damaged_.contains(drive); }

 private:
  // Once through all shards of a drive.
  struct Pass {
    DriveId from;
    bool is_leaving = false;
    std::size_t moved = 0;
    std::size_t waiting = 0;  // for an upload that names it, or for its removal
    std::size_t failed = 0;
    bool has_damage = false;
    std::size_t homeless = 0;
    std::uint64_t homeless_bytes = 0;
    bool is_hopeless() const;
  };
  struct Page {
    std::vector<shard::ShardInfo> shards;
    std::size_t next = 0;
    meta::NamedLayouts named;
    std::map<std::pair<ObjectId, ChunkIndex>, const ChunkLayout*> layouts;  // in `named`
  };
  using Shape = std::vector<std::pair<DriveId, bool>>;  // the drives that work, and which leave

  Task<void> look();
  Task<Pass> relieve(DriveId from);
  Task<Result<void>> move_all(Pass* pass);
  Task<Result<void>> read_layouts(Page* page);
  Task<void> move_some(Page* page, Pass* pass);
  Task<void> move_one(shard::ShardInfo shard, const Page* page, Pass* pass);
  void note(const Pass& pass);
  Shape shape() const;
  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override { return now + options_.interval; }

  Environment env_;
  DriveBalanceOptions options_;
  meta::MetaService& meta_;
  shard::DriveSet& drives_;
  ShardMoves moves_;
  jobs::Throttle throttle_;
  std::map<DriveId, std::string> obstacles_;
  std::set<DriveId> damaged_;
  Instant rests_until_{};
  Shape shape_at_rest_;
  StuckDrives stuck_{options_.watermarks};
};

}  // namespace predastore::repair
