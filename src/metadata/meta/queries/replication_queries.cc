#include <algorithm>
#include <utility>

#include "meta/query_table.h"
#include "meta/state/replication_rows.h"

namespace predastore::meta {
namespace {

constexpr std::size_t kListedReplicationsMax = 200;

void set_oldest_change(const ItemRows& items, pb::ReplicationDestination& destination) {
  const auto note = [&](std::int64_t time_ms) {
    if (time_ms != 0 && (destination.oldest_ms() == 0 || time_ms < destination.oldest_ms()))
      destination.set_oldest_ms(time_ms);
  };
  note(destination.scan().scope().deferred_since_ms());
  note(destination.next_scan().deferred_since_ms());
  if (destination.queued_count() == 0) return;
  for (const pb::ReplicationItem& item : items.read(ItemList::queued, {}, destination.first(), 1))
    note(item.time_ms());
}

// A deletion must not hide an object that a client has restored or written again.
Result<bool> is_deletion_obsolete(State& state, const BucketRecord& bucket,
                                  std::uint32_t destination, const pb::ReplicationItem& item) {
  PREDA_TRY(auto version, find_marked(state, bucket, item.key(), item.version_id()));
  if (!version) {
    PREDA_TRY(version, find_marked(state, bucket, item.key(), {}));
    return version && !version->record.is_delete_marker;
  }
  const ReplicaMark* mark = find_mark(version->record, destination);
  return mark != nullptr && mark->data_sequence != item.sequence();
}

Result<void> describe_item(State& state, const BucketRecord& bucket,
                           const pb::ReplicationRules& rules, std::uint32_t destination,
                           pb::ReplicationItem& item) {
  if (item.is_delete()) {
    PREDA_TRY(const bool is_obsolete, is_deletion_obsolete(state, bucket, destination, item));
    item.set_is_obsolete(is_obsolete);
    return {};
  }
  PREDA_TRY(const auto version, find_marked(state, bucket, item.key(), item.version_id()));
  if (!version || find_due_mark(version->record, destination, item.sequence()) == nullptr) {
    item.set_is_obsolete(true);
  } else if (const auto* rule =
                 find_settings_rule(rules, destination, item.key(), version->record)) {
    item.set_storage_class(rule->storage_class());
    item.set_kms_key_id(rule->kms_key_id());
  }
  return {};
}

}  // namespace

Result<void> answer_replications(State& state, const pb::ListReplications& query,
                                 pb::ReplicationList& out) {
  const std::size_t count_max =
      query.count_max() == 0 ? kListedReplicationsMax
                             : std::min<std::size_t>(query.count_max(), kListedReplicationsMax);
  auto found = replications_from(state.view(), query.from(), count_max + 1);
  out.set_is_truncated(found.size() > count_max);
  if (out.is_truncated()) found.pop_back();
  for (pb::Replication& replication : found) {
    for (pb::ReplicationDestination& destination : *replication.mutable_destinations())
      set_oldest_change({state.view(), replication.incarnation(), destination.id()}, destination);
    if (const auto use = state.find_use(Incarnation{replication.incarnation()})) {
      replication.set_version_count(use->objects() + use->noncurrent_versions() +
                                    use->delete_markers());
    }
    *out.add_replications() = std::move(replication);
  }
  return {};
}

Result<void> answer_replication_page(State& state, const pb::ReadReplication& query,
                                     pb::ReplicationPage& out) {
  if (query.list() > static_cast<std::uint32_t>(ItemList::skipped))
    return make_error(ErrorCode::InvalidArgument, "unknown list of replication items");
  auto replication = find_replication(state.view(), query.incarnation());
  if (!replication) return {};
  const pb::ReplicationDestination* destination =
      find_destination(*replication, query.destination());
  if (destination == nullptr) return {};
  const ItemRows rows{state.view(), query.incarnation(), destination->id()};
  *out.mutable_destination() = *destination;
  set_oldest_change(rows, *out.mutable_destination());
  if (query.items_max() == 0 || destination->is_removed()) return {};

  const auto list = static_cast<ItemList>(query.list());
  const bool is_queue = list == ItemList::queued;
  const std::size_t count_max = std::min<std::size_t>(query.items_max(), kReplicationStepItems);
  const std::uint64_t from = std::max(query.from_sequence(), is_queue ? destination->first() : 0);
  auto items = rows.read(list, query.from_key(), from, count_max + 1);
  out.set_is_truncated(items.size() > count_max);
  if (out.is_truncated()) items.pop_back();
  const auto bucket = find_source_bucket(state, *replication);
  const pb::ReplicationRules rules = load_replication_rules(state.view(), query.incarnation());
  for (pb::ReplicationItem& item : items) {
    if (bucket) {
      PREDA_CHECK(describe_item(state, *bucket, rules, destination->id(), item));
    } else {
      item.set_is_obsolete(!item.is_delete());
    }
    if (is_queue && destination->failed_count() > 0) {
      const auto failed = rows.read(ItemList::failed, item.key(), 0, 1);
      item.set_is_behind_failure(!failed.empty() && failed.front().key() == item.key());
    }
    *out.add_items() = std::move(item);
  }
  return {};
}

}  // namespace predastore::meta
