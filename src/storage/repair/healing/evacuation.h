#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "meta/meta_service.h"
#include "repair/healing/repair_backlog.h"
#include "repair/healing/repair_settings.h"
#include "repair/pass_position.h"

namespace predastore::repair {

// Finds one pool's chunks that have a shard on a node that is out (RepairPlanner::out), by scanning
// the layouts until a pass finds none. These chunks do not enter the repair queue, and a layout
// keeps its old shard until the new one is durable. If the node returns, its remaining shards are
// therefore valid and nothing has to be undone. On one loop.
class Evacuation {
 public:
  // All outlive this.
  Evacuation(Clock& clock, const HealOptions& options, meta::MetaService& meta,
             const RepairPlanner& planner)
      : clock_(clock), options_(options), meta_(meta), planner_(planner) {}

  // Collects the work for a round. No chunk may be in flight.
  Task<Result<void>> update();
  // After a change of the nodes that are up.
  void retry_now();
  void clear() { scans_.clear(); }
  bool is_busy() const;

  // Of the chunk that pop() returns, which has the least. None if there is no chunk.
  std::optional<int> next_redundancy() const;
  PendingChunk pop();
  void note_repaired(const PendingChunk& chunk);
  // Sets the state and the remaining work, if they are known.
  void describe(NodeId node, Outage& outage) const;

 private:
  struct Pass {
    // The pass takes only chunks with less redundancy.
    std::optional<int> urgent_below{};
    bool is_scanned = false;
    std::string after;
    Instant started_at{};
    std::uint64_t layouts_total = 0;
    std::uint64_t layouts_scanned = 0;
    std::uint64_t chunks_found = 0;
    std::uint64_t bytes_found = 0;
    std::uint64_t chunks_repaired = 0;
    bool lacks_space = false;
  };
  struct Scan {
    std::optional<Pass> pass;
    std::optional<PassPosition> position;
    std::deque<PendingChunk> ready;
    bool is_first_pass = true;
    std::optional<OutageState> result;  // of the last pass that repaired nothing
    std::uint64_t chunks_stuck = 0;
    Duration delay{};
    Instant next_pass{};
  };

  Task<Result<void>> advance(NodeId node, Scan* scan);
  Task<Result<void>> start_pass(NodeId node, Scan* scan);
  void take(NodeId node, ChunkLayout layout, Scan& scan) const;
  void end_pass(Scan& scan) const;

  Clock& clock_;
  const HealOptions& options_;
  meta::MetaService& meta_;
  const RepairPlanner& planner_;
  std::map<NodeId, Scan> scans_;
};

}  // namespace predastore::repair
