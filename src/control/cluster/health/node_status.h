#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"
#include "cluster/health/lane_status.h"
#include "cluster/identity/presence.h"
#include "meta/scrub/integrity.h"
#include "model/feature_level.h"
#include "model/ids.h"
#include "object/upload_tracker.h"
#include "raft/replica.h"
#include "repair/healing/heal_status.h"
#include "repair/maintenance/upkeep_status.h"
#include "shard/drives/drive_set.h"

namespace predastore::cluster {

// What a node says of itself when it is asked by ping, and what the administration shows of it.
struct NodeStatus {
  NodeId node;
  raft::ReplicaStatus replica;
  shard::DriveStatus drive;              // of all of them together
  std::vector<shard::DriveInfo> drives;  // each; of its status what is shown of other nodes
  std::string version;
  repair::UpkeepStatus upkeep;  // what is shown of other nodes
  repair::HealStatus heal;
  std::vector<CloneSighting> clones;  // second processes with the identity of some node
  std::uint64_t node_digest = 0;      // of the nodes it knows; 0: of a version that did not tell
  FeatureLevel feature_level = FeatureLevel::first;  // the highest that it knows
  bool is_starting = false;                          // its S3 port is not open yet
  bool is_adopting = false;     // it may hold shards that restored metadata does not refer to yet
  bool is_catching_up = false;  // /-/ready has not succeeded since its start
  Duration uptime{};            // zero: unknown
  object::UploadsInFlight uploads{};
  LaneStatus lane{};
  bool is_metadata_near_full = false;                  // a voter without space for inline objects
  bool is_metadata_full = false;                       // the node rejects all uploads
  std::optional<meta::MetadataIntegrity> integrity{};  // none without a replica
  std::string adoption_progress{};                     // see Adopter::progress()
};

// No drive is known to lack shards, except those that are queued for repair.
bool are_drives_good(const NodeStatus& status);
// The node responds, but can neither serve nor store a shard. Repair treats it as down.
bool has_only_failed_drives(const std::vector<shard::DriveInfo>& drives);
// The node is comparing its shards with the metadata for the first time since it started.
bool is_verifying_shards(const NodeStatus& status);
// An upload through `gateway` may be committed without its shard on `holder`.
bool has_upload_without(const NodeStatus& gateway, const NodeStatus& holder);

// The response to ping; kNodeStatusFields lists its fields. Releases only append fields, and a
// reader ignores those that it does not know.
std::string encode_node_status(const NodeStatus& status);
Result<NodeStatus> decode_node_status(ByteSpan bytes);  // Corruption

}  // namespace predastore::cluster
