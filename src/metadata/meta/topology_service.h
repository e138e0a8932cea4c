#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "meta/client/client.h"
#include "meta/pools.h"
#include "model/feature_level.h"
#include "model/job.h"
#include "model/layout.h"
#include "model/storage_class.h"

namespace predastore::meta {

// Parts of one object (or of one upload in progress) whose bytes were written anew under other
// ObjectIDs. The record changes in nothing else. Conflict when one of the parts is no longer
// `from`.
struct MoveParts {
  struct Move {
    ObjectId from;
    ObjectId to;
    std::uint32_t chunk_size_bytes = 0;  // of what was inline and is in chunks now
  };
  // Also changes the storage class. Conflict if the version or the lifecycle rules were replaced.
  struct ClassChange {
    std::string storage_class;
    std::string expected_etag;
    std::int64_t expected_modified_ms = 0;
    std::uint64_t lifecycle_generation = 0;  // 0: any
  };
  std::string bucket;
  std::string key;
  std::string upload_id;  // empty: of the object
  Incarnation incarnation;
  std::vector<Move> moves;
  std::vector<ChunkLayout> layouts;  // of every `to`, in order
  WriteEpoch write_epoch;            // taken before the first of their shards was written
  std::string version_id{};          // of the object; empty: its current version
  std::optional<ClassChange> class_change{};
  // The old parts are unreadable, so K shards of each chunk suffice.
  bool is_relink = false;
  RetainedId retained_id{};  // not 0: selects a retained version instead of `version_id`
};

struct StorageClassChange {
  StorageClass settings;
  bool sets_rs = false;
  bool sets_compression = false;
  bool sets_pool = false;
};

// Chunks of objects that are there, under rings that were replaced.
struct OldRings {
  std::uint64_t chunk_count = 0;
  std::set<NodeId> departed;  // nodes that these rings name: some chunks may have lost a shard
};

enum class NodeState : std::uint8_t { active = 1, draining = 2, departed = 3 };

// The setting with a change of the ring that operators prepare; JSON of the administration.
inline constexpr const char* kStagedRing = "ring.staged";

// A change of the cluster's shape: it is made as a whole, or refused when anything that it was
// planned on has changed.
struct ShapeChange {
  struct NodeChange {
    NodeId node;
    NodeState from = NodeState::active;
    NodeState to = NodeState::active;
    friend bool operator==(const NodeChange&, const NodeChange&) = default;
  };
  RingEpoch from;                    // the current one
  std::uint32_t departed_count = 0;  // of all nodes
  std::optional<RingRecord> ring;    // gets the next epoch, whatever it says; none: as it is
  std::vector<NodeChange> nodes;
  std::string staged;  // the value of kStagedRing that `ring` is, which is taken away; empty: none
  // Further rings. Each has the epoch of the ring that it replaces, or 0 for a new pool.
  std::vector<RingRecord> pool_rings{};
};

// The nodes of the cluster and where its chunks belong.
struct Topology {
  std::vector<NodeRecord> nodes;                        // those that have departed included
  std::set<NodeId> draining;                            // closed: nothing is placed there any more
  RingRecord ring;                                      // the current one of `default`
  std::map<RingEpoch, std::uint64_t> layouts_by_epoch;  // of every epoch that is kept
  std::set<RingEpoch> droppable;                        // old enough, and nothing names them
  WriteEpoch write_epoch;
  std::uint64_t layout_count = 0;
  // The fewest parity shards of any chunk that is stored; none without chunks.
  std::optional<std::uint8_t> parity_min;
  std::set<RsConfig> schemes;           // of chunks that are stored
  std::vector<StorageClass> classes{};  // those that have settings, by name
  Pools pools{};

  bool has_pools() const { return !pools.rings.empty(); }
  const RingRecord* ring_of(Pool pool) const { return pools.find(ring, pool); }
  std::vector<RingRecord> rings() const { return pools.all(ring); }
  // Changes whenever any ring does.
  RingEpoch last_epoch() const { return std::max(ring.epoch, pools.last_epoch); }
  bool is_current(RingEpoch epoch) const {
    return epoch == ring.epoch || std::ranges::count(pools.rings, epoch, &RingRecord::epoch) > 0;
  }

  // Draining or departed.
  std::set<NodeId> closed() const {
    std::set<NodeId> all = draining;
    for (const NodeRecord& node : nodes) {
      if (node.is_departed) all.insert(node.node);
    }
    return all;
  }
};

// The nodes and rings of a cluster, and the jobs that move data when they or the coding change.
// Errors as of MetaService. Used on one loop.
class TopologyService : public virtual Client {
 public:
  // AlreadyExists: a job of that kind with that argument is running or paused.
  Task<Result<JobRecord>> start_job(JobKind kind, std::string argument, Instant deadline);
  // In order of ids; those that ended are kept for a while.
  Task<Result<std::vector<JobRecord>>> jobs(Instant deadline);
  // The next claim is this worker's. Conflict: another one was faster, or the job does not run.
  Task<Result<JobRecord>> claim_job(JobId id, std::uint64_t claim_before, NodeId worker,
                                    Instant deadline);
  // `state` running, done or failed. The answer may be paused: then the worker is to stop.
  // Conflict: it was claimed by another worker, or was cancelled.
  Task<Result<JobRecord>> report_job(JobId id, std::uint64_t claim, JobState state,
                                     JobProgress progress, Instant deadline);
  // An operator's word: running, paused or cancelled. NotFound; Conflict: it has ended.
  Task<Result<JobRecord>> set_job_state(JobId id, JobState state, Instant deadline);

  // StaleEpoch: a chunk lacks a shard, because its node was drained meanwhile.
  Task<Result<void>> move_parts(MoveParts command, Instant deadline);
  // Conflict: the ring is too small for the scheme.
  Task<Result<void>> set_storage_class(StorageClassChange change, Instant deadline);
  // NotFound: no such pool. Conflict: a cycle, or the target is too small for a scheme.
  Task<Result<void>> set_pool(PoolChange change, Instant deadline);

  Task<Result<Topology>> topology(Instant deadline);
  Task<Result<RingRecord>> ring(RingEpoch epoch, Instant deadline);
  Task<Result<OldRings>> old_rings(Instant deadline);
  // A new node, or one whose name or addresses have changed. Conflict: it has departed.
  // AlreadyExists: another one has its name.
  Task<Result<void>> put_node(NodeRecord node, Instant deadline);
  // Conflict: it has departed, or is to depart while the ring names it. NotFound "node".
  Task<Result<void>> set_node_state(NodeId node, NodeState state, Instant deadline);
  // Replaces the ring of `ring.pool`; `from` is 0 for a new pool, and no slots remove one.
  // The next epoch is assigned. Conflict: `from` is not the current one; a node
  // is unknown or closed; there are chunks, or a bucket, of a wider scheme.
  Task<Result<void>> new_ring(RingEpoch from, RingRecord ring, Instant deadline);
  // Answers with the job that moves what the change moves: a new one, or an active one, which then
  // runs and looks at every chunk once more. Conflict: as of set_node_state and new_ring, or
  // something has changed since the plan.
  Task<Result<JobRecord>> change_shape(ShapeChange change, Instant deadline);
  // Conflict: something names it, or still may.
  Task<Result<void>> drop_ring(RingEpoch epoch, Instant deadline);

  // By the leader, which this node must be (else NotLeader). All nodes must know the new level: a
  // replica that does not stops there. Conflict: `from` is not the current one.
  // `account_id` names the first account of a cluster that has none yet.
  Task<Result<void>> raise_feature_level(FeatureLevel from, FeatureLevel to, Instant deadline,
                                         std::string account_id = {});
};

}  // namespace predastore::meta
