#pragma once

#include <map>
#include <optional>
#include <set>

#include "meta/meta_service.h"
#include "repair/healing/evacuation.h"
#include "repair/healing/repair_planner.h"
#include "repair/healing/repair_settings.h"

namespace predastore::repair {

struct OutageFacts {
  const RepairSettings& settings;
  const RingRecord& ring;
  const std::set<RsConfig>& schemes;  // of the chunks in its pool
  const RepairPlanner& nodes;
};

struct RingNodes {
  std::size_t total = 0;
  std::size_t up = 0;
};
// Whether a chunk can have K shards on running nodes, and a further running node without a shard.
inline bool can_rebuild_any(RsConfig rs, RingNodes nodes) {
  return nodes.total > rs.width() && nodes.up > rs.data_shards;
}

// Why the shards of `node` must not be rebuilt elsewhere, whether or not the delay has passed.
std::optional<OutageState> obstacle_to_rebuild(const OutageFacts& facts, NodeId node,
                                               const Outage& outage);

// Tracks on the leader how long each node of one ring has been down or without drives, and decides
// which of them are rebuilt elsewhere. It stores the result for `status` and for the next leader.
// Neither the ring nor the membership changes, so a node can return at any time. On one loop.
class Outages {
 public:
  // All outlive this. Maintains `planner.out`.
  Outages(Clock& clock, const HealOptions& options, meta::MetaService& meta, RepairPlanner& planner,
          const Evacuation& evacuation)
      : clock_(clock), options_(options), meta_(meta), planner_(planner), evacuation_(evacuation) {}

  // `ring` has no slots if its pool was removed.
  Task<Result<void>> update(RingRecord ring, RepairSettings settings);
  // When this node stops leading.
  void clear();

 private:
  struct Observation {
    Instant since{};
    std::uint64_t seconds_before = 0;  // that earlier leaders have counted
  };

  OutageList observe(const RingRecord& ring, const OutageList& stored);
  void decide(const OutageFacts& facts, OutageList& list);
  bool needs_rebalance(const OutageList& stored);
  Task<Result<void>> start_rebalance(Instant deadline);
  bool must_store(const OutageList& stored, const OutageList& list) const;

  Clock& clock_;
  const HealOptions& options_;
  meta::MetaService& meta_;
  RepairPlanner& planner_;
  const Evacuation& evacuation_;
  std::map<NodeId, Observation> down_;
  std::map<NodeId, std::uint64_t> awaiting_sweep_;  // NodeCapacity::swept_bytes at the return
  std::map<NodeId, std::uint32_t> working_drives_;
  Instant stored_at_{};
};

}  // namespace predastore::repair
