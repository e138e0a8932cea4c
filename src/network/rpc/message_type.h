#pragma once

#include <cstdint>

namespace predastore::rpc {

// All requests between nodes. Numbers are never reused. A type that the previous release lacks is
// sent only after the cluster has reached its feature (model/feature_level.h).
enum class MessageType : std::uint16_t {
  ping = 1,
  fetch_shard = 2,  // its answer has a head of its own: shard/service/shard_messages.h
  store_shard = 3,
  delete_shards = 4,
  stat_shards = 5,
  store_shard_apart = 6,
  raft = 16,  // one way: a long-lived stream of length-prefixed messages
  propose = 17,
  read_index = 18,
  query = 19,          // a metadata read at the leader
  snapshot = 20,       // a piece of a replica's state
  members = 21,        // who belongs to the raft group
  pass_proposal = 22,  // a proposal for the leader, which its proposer cannot reach
  clock = 23,          // returns the milliseconds since 1970, u64 little-endian
  repair_chunk = 32,
  presence = 33,
  move_chunk = 34,
  copy_chunk = 35,
  repair_batch = 36,
  relay_fetch_shard = 47,
  drive_call = 48,
  fetch_activity = 49,
  read_trace = 50,
  locate_shards = 51,
  // Keys travel as the text of a keyring.
  fetch_keys = 52,
  store_keys = 53,
  keyring_status = 54,
  import_order = 55,   // an OrderRequest, which returns an OrderStatus
  standby_order = 58,  // the same
  push_order = 59,     // the same
  // journal/storage/messages.h
  survey_drives = 60,
  list_fragments = 61,
  fetch_fragment = 62,
  store_fragment = 63,
  remove_fragments = 64,
  journal_health = 65,  // to the leader
  health_report = 66,
  node_settings = 67,
  addresses = 81,  // sent at any level, which is unknown without a quorum
  // As fetch_keys and store_keys
  fetch_sealing_keys = 86,
  store_sealing_keys = 87,
  compare_state = 93,
};

}  // namespace predastore::rpc
