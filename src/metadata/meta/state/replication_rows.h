#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "meta/replication.h"
#include "meta/replication.pb.h"
#include "meta/state/version_rows.h"

// Reads the rows of replication, which are all in the family `completed`.
namespace predastore::meta {

namespace keys {
std::string replication(std::uint64_t incarnation);
std::string replication_rules(std::uint64_t incarnation);
// The reason with which new destinations start paused, so that new rules cannot lift a pause.
std::string replication_hold(std::uint64_t incarnation);
}  // namespace keys

std::optional<pb::Replication> find_replication(StateView& view, std::uint64_t incarnation);
std::vector<pb::Replication> replications_from(StateView& view, std::uint64_t incarnation,
                                               std::size_t count_max);
pb::ReplicationRules load_replication_rules(StateView& view, std::uint64_t incarnation);
// Null if it has ended.
pb::ReplicationDestination* find_destination(pb::Replication& replication, std::uint32_t id);
// None if the bucket was deleted.
std::optional<BucketRecord> find_source_bucket(State& state, const pb::Replication& replication);

// The items of one destination.
class ItemRows {
 public:
  ItemRows(StateView& view, std::uint64_t incarnation, std::uint32_t destination);

  std::string key_of(ItemList list, std::string_view key, std::uint64_t sequence) const;
  std::optional<pb::ReplicationItem> find(ItemList list, std::string_view key,
                                          std::uint64_t sequence) const;
  std::vector<pb::ReplicationItem> read(ItemList list, std::string_view from_key,
                                        std::uint64_t from_sequence, std::size_t count_max) const;

 private:
  StateView& view_;
  std::string prefix_;
};

// A version whose marks can change without a read of its part list.
struct MarkedVersion {
  VersionRow row;
  ObjectRecord record;
};
Result<std::optional<MarkedVersion>> find_marked(State& state, const BucketRecord& bucket,
                                                 const std::string& key,
                                                 const std::string& version_id);

// The rule that sends this version or delete marker to the destination, or null.
const pb::ReplicationRule* find_sending_rule(const pb::ReplicationRules& rules,
                                             std::uint32_t destination, std::string_view key,
                                             const ObjectRecord& record);
// The rule with the settings of a replica. It may have been disabled since the version was queued.
const pb::ReplicationRule* find_settings_rule(const pb::ReplicationRules& rules,
                                              std::uint32_t destination, std::string_view key,
                                              const ObjectRecord& record);

// Whether the scan after a promotion selects this version, if a rule matches it.
bool is_inherited_version(const pb::ReplicationDestination& destination,
                          const ObjectRecord& record);

ReplicationStatus replication_status_of(StateView& view, const BucketRecord& bucket,
                                        const std::string& key, const pb::Object& object);

}  // namespace predastore::meta
