#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "chunk/chunk_service.h"
#include "chunk/stored_shard.h"
#include "env/environment.h"
#include "jobs/job_runner.h"
#include "meta/meta_service.h"
#include "repair/healing/repair_order.h"
#include "repair/jobs/placement.h"
#include "shard/shard_service.h"

namespace predastore::repair {

struct MoveOptions {
  Duration call_timeout = 10s;
  Duration chunk_timeout = 120s;
  Duration rebuild_timeout = 600s;  // of a chunk, the pauses for the rate included
};

// Moves the shards of one chunk. A shard is copied from its node, every record checked; where its
// node is away, or its copy is not what the layout says, it is rebuilt from the others. A shard
// that is missing, or whose node has departed, is named as missing at its new place and so left to
// healing. Then one command swaps the layout to the new epoch by its generation, and the old copies
// become garbage of the old generation.
//
// Order of writes: what was lost is in the repair queue, then the new shards are durable, then the
// swap. A crash between leaves the old layout right. The chunk can be read at every instant, under
// the old layout or the new one.
class ChunkMover {
 public:
  struct Context {
    RingEpoch ring_epoch;
    WriteEpoch write_epoch;
    std::set<NodeId> departed;
    WriteEpoch nameable_since;            // see chunk::RebuildRequest
    jobs::JobControl* control = nullptr;  // paces and cancels the move; may be null
    std::uint64_t bytes_done = 0;
  };

  // All outlive this. `on_damage`: into the repair queue.
  ChunkMover(Environment env, MoveOptions options, meta::MetaService& meta,
             chunk::ChunkService& chunks, shard::ShardService& shards,
             std::function<void(const ShardKey&)> on_damage)
      : env_(env),
        options_(options),
        meta_(meta),
        chunks_(chunks),
        shards_(shards),
        on_damage_(std::move(on_damage)) {}

  // `wanted` has a node for every role. `context` outlives the call.
  Task<Result<void>> move_chunk(Context* context, ChunkLayout layout, std::vector<NodeId> wanted);
  // The same for an order of the leader. Returns the transferred bytes. Conflict: it is obsolete.
  Task<Result<std::uint64_t>> execute(MoveOrder order);

 private:
  struct Placed {
    ChunkLayout layout;
    std::uint64_t reports_seen = 0;  // of the chunk, before shards were rebuilt
  };
  struct Copied {
    chunk::StoredTry stored;
    std::vector<shard::ShardDrive> drives;  // of the shard, and of others on its node
    ShardReceipt receipt;
  };

  Task<Result<Placed>> place_anew(Context* context, ChunkLayout layout,
                                  std::vector<ShardMove> moves, Instant deadline);
  Task<Result<ChunkLayout>> rebuild(Context* context, chunk::RebuildRequest request,
                                    Instant deadline);
  Task<Result<std::uint64_t>> report_lost(ChunkLayout layout, std::vector<ShardKey> lost,
                                          Instant deadline);
  static void take_copy(const ShardMove& move, const Copied& copy, ChunkLayout& layout);
  Task<Result<Copied>> copy_shard(Context* context, ChunkLayout layout, ShardMove move,
                                  RoleSet apart, std::vector<ShardKey>* lost, Instant deadline);
  Task<Result<shard::ShardStamp>> stamp_of(ChunkLayout layout, Instant deadline);
  Instant call_deadline() const { return env_.clock.now() + options_.call_timeout; }

  Environment env_;
  MoveOptions options_;
  meta::MetaService& meta_;
  chunk::ChunkService& chunks_;
  shard::ShardService& shards_;
  std::function<void(const ShardKey&)> on_damage_;
};

}  // namespace predastore::repair
