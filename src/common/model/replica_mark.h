#pragma once

#include <cstdint>
#include <string>

namespace predastore {

// The user metadata that names the origin of a replica. A replica is not replicated again.
inline constexpr const char* kReplicaMetadata = "predastore-source";

// The numbers are stored.
enum class ReplicaState : std::uint8_t {
  pending = 0,
  details_pending = 1,  // the destination has the bytes, but the tags or the lock have changed
  completed = 2,
  skipped = 3,  // cannot be copied
};

// The state of one version at one replication destination. Only apply sets it.
struct ReplicaMark {
  std::uint32_t destination = 0;
  ReplicaState state = ReplicaState::pending;
  std::uint64_t data_sequence = 0;  // of the item that sends the bytes
  std::uint64_t last_sequence = 0;  // of the last change
  bool is_deferred = false;         // a scan must queue it
  std::string replica_version_id{};

  bool is_pending() const {
    return state == ReplicaState::pending || state == ReplicaState::details_pending;
  }
  friend bool operator==(const ReplicaMark&, const ReplicaMark&) = default;
};

// Of all destinations together: the highest one counts. The numbers are sent between nodes.
enum class ReplicationStatus : std::uint8_t { none = 0, completed = 1, pending = 2, failed = 3 };

}  // namespace predastore
