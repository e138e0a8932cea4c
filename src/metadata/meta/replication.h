#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "meta/client/client.h"
#include "meta/setting.h"
#include "model/layout.h"

// The pending work of replication rules. meta/replication.proto has its records, commands and
// queries. The numbers of the enumerations are stored.
namespace predastore::meta {

namespace pb {
class ReplicaMark;
class Replication;
class ReplicationDestination;
class ReplicationHandover;
class ReplicationList;
}  // namespace pb

enum class ItemList : std::uint8_t { queued = 0, failed = 1, skipped = 2 };

enum class ItemOutcome : std::uint8_t {
  obsolete = 0,  // nothing had to be sent
  sent = 1,      // or found at the destination
  failed = 2,    // moves to the failed items. While those are at their limit, it stays queued
  skipped = 3,
};

enum class ReplicationAction : std::uint8_t {
  pause = 0,
  resume = 1,
  accept_other_data = 2,  // and resume
  retry = 3,              // queues the skipped versions again
  resend_key = 4,         // queues the current version of one key
  resend_all = 5,         // the same for all keys that were replicated
  remove = 6,             // only for a deleted bucket
};

// What a replica can lack because its destination does not support it.
enum class Omission : std::uint8_t { tags, storage_class, part_sizes, encryption, redirect };
inline constexpr std::array kOmissionNames{"tags", "storage_class", "part_sizes", "encryption",
                                           "redirect"};
constexpr std::uint32_t bit_of(Omission omission) { return 1U << static_cast<unsigned>(omission); }

inline constexpr std::string_view kReplicationDocument = "replication";
inline constexpr std::size_t kReplicationRulesMax = 100;
inline constexpr std::size_t kDestinationsMax = 8;  // of one bucket
inline constexpr std::size_t kReplicationStepItems = 1000;
inline constexpr std::size_t kReplicationErrorMaxBytes = 500;
// Of one destination.
inline constexpr std::uint64_t kFailedItemsMax = 10'000;
inline constexpr std::uint64_t kSkippedItemsMax = 1000;  // further ones are only counted
inline constexpr std::uint64_t kScanQueueItems = 4096;   // a scan waits while more are queued
inline constexpr std::uint64_t kQueueDefaultBytes = std::uint64_t{32} << 20;

// Of all destinations together. Absent or 0: no limit.
inline constexpr Setting<std::uint64_t> kReplicationRate{"replication/bytes_per_second"};

pb::ReplicaMark to_message(const ReplicaMark& mark);
Result<ReplicaMark> from_message(const pb::ReplicaMark& message);

// Null if the version is not replicated to the destination.
const ReplicaMark* find_mark(const ObjectRecord& record, std::uint32_t destination);
// Null if the item with this sequence number has nothing to send of `record`, the version that it
// names. Without versioning, any item sends the key's present object, so that constant overwrites
// cannot starve the key.
const ReplicaMark* find_due_mark(const ObjectRecord& record, std::uint32_t destination,
                                 std::uint64_t sequence);
// Whether ScanReplication has work.
bool needs_scan_step(const pb::ReplicationDestination& destination);

bool has_omitted(const pb::ReplicationDestination& destination, Omission omission);

// The ids in the labels of a bucket's replicas. This cluster writes the last one. Each promotion
// adds an id, so a former source that returns does not replace the replicas of its successor.
using ReplicaOrigins = std::vector<std::uint64_t>;
ReplicaOrigins origins_of(const pb::Replication& replication);

// A standby gets the handover as a comment after the rules.
pb::ReplicationHandover handover_of(const pb::Replication& replication);
std::string with_handover(std::string document, const pb::ReplicationHandover& handover);
// Removes the comment. The result has no origins if it is absent or invalid.
pb::ReplicationHandover take_handover(std::string& document);
// Rules without a handover get one that names the incarnation of their source.
void ensure_handover(std::string& document, Incarnation source, bool has_lifecycle);

// All pages of ListReplications.
Task<Result<pb::ReplicationList>> fetch_replications(Client& meta, Instant deadline);

}  // namespace predastore::meta
