#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chunk/chunk_service.h"
#include "env/environment.h"
#include "env/periodic_task.h"
#include "env/sync.h"
#include "jobs/throttle.h"
#include "meta/repair_service.h"
#include "repair/healing/repair_group.h"
#include "repair/healing/repair_order.h"
#include "shard/shard_service.h"

namespace predastore::repair {

struct ChunkRepairOptions {
  std::size_t at_once = 64;       // chunks; a safeguard, because the leader sets the concurrency
  Duration chunk_timeout = 120s;  // for one chunk
  Duration pacing_max = 30s;      // of it, so that a low rate does not make it fail
};

// Repairs chunks, on whichever node was asked to: rebuilds what is missing of one, and
// where that is not enough looks at all of it. Can be done twice or by two nodes at once and stays
// right: a layout is changed by comparison.
//
// Order of writes: what was found damaged is in the repair queue, then the new shards are durable,
// then the layout is swapped to the next generation. A crash between leaves the old layout right,
// and the chunk in the queue. A shard that replaced the damaged one of its node stays there; the
// next repair names it.
class ChunkRepair {
 public:
  // Everything given by reference outlives this.
  ChunkRepair(Environment env, ChunkRepairOptions options, meta::RepairService& meta,
              chunk::ChunkService& chunks, shard::ShardService& shards);

  // An error: try again later. The order's word may be old; what is changed is what is read here.
  Task<Result<RepairAnswer>> repair(RepairOrder order);
  Task<Result<BatchAnswers>> repair_batch(RepairBatch batch);
  void stop() { stop_.stop(); }  // repairs that are under way go on without pauses

  std::uint64_t chunks_repaired() const { return chunks_repaired_; }
  std::uint64_t bytes_repaired() const { return bytes_repaired_; }  // of the chunks, logical
  std::uint64_t command_count() const { return command_count_; }    // that swap layouts

 private:
  struct Examination {
    std::vector<chunk::RebuildTarget> targets;
    std::vector<ShardRole> good;      // read whole
    RoleSet relocated;                // targets on another node than the layout names
    std::uint64_t reports_seen = 0;   // before anything was read
    bool is_any_report_good = false;  // a reported shard is among the good ones
    WriteEpoch write_epoch;
    WriteEpoch nameable_since;  // see chunk::RebuildRequest
    Incarnation incarnation;
    bool is_complete = true;   // every node answered
    bool is_thorough = false;  // all shards were read
    std::uint8_t shards_good = 0;
    RepairGroup::Member* member = nullptr;  // in a batch
  };

  Task<void> repair_member(RepairOrder order, const meta::ClusterState* cluster, RepairGroup* group,
                           Instant deadline, std::optional<RepairAnswer>* out);
  Task<Result<RepairAnswer>> repair_chunk(RepairOrder order, const meta::ClusterState& cluster,
                                          RepairGroup::Member* member, Instant deadline);
  Task<Result<void>> swap_layout(ChunkLayout layout, const Examination& found, Instant deadline);
  static Examination start_examination(const RepairOrder& order, const meta::RepairItem& item,
                                       const meta::ClusterState& cluster);
  Task<bool> add_absent_shards(const meta::RepairItem& item, Examination* found, Instant deadline);
  Task<Result<RepairAnswer>> examine_and_rebuild(meta::RepairItem item, Examination found,
                                                 Instant deadline, jobs::Throttle* throttle);
  Task<Result<RepairAnswer>> rebuild(ChunkLayout layout, Examination found, Instant deadline,
                                     jobs::Throttle* throttle);
  Result<RepairAnswer> not_rebuilt(const ChunkLayout& layout, const Examination& found,
                                   Error error);
  static meta::SwapLayout swap_of(ChunkLayout layout, const Examination& found);
  Task<void> examine(ChunkLayout layout, Examination* found, Instant deadline);
  Task<Result<void>> report_found(const meta::RepairItem& item, Examination* found,
                                  Instant deadline);
  Task<Result<Incarnation>> verify_role(const ChunkLayout& layout, ShardRole role,
                                        Instant deadline);
  Task<Result<Incarnation>> incarnation_of(const ChunkLayout& layout, RoleSet skipped,
                                           Instant deadline);

  Environment env_;
  ChunkRepairOptions options_;
  meta::RepairService& meta_;
  chunk::ChunkService& chunks_;
  shard::ShardService& shards_;
  Semaphore slots_;
  StopSignal stop_{env_.clock};
  bool is_room_told_ = false;  // that it is wanting, until there is some again
  std::uint64_t chunks_repaired_ = 0;
  std::uint64_t bytes_repaired_ = 0;
  std::uint64_t command_count_ = 0;
};

// The node did not respond, so the error proves nothing about its shard.
bool is_away(const Error& error);

}  // namespace predastore::repair
