#include "meta/state/replication_queue.h"

#include <algorithm>
#include <utility>

namespace predastore::meta {
namespace {

// What an item counts towards the limit of its queue.
std::uint64_t row_bytes_of(const pb::ReplicationItem& item) {
  constexpr std::uint64_t kFixedBytes = 56;
  return kFixedBytes + item.key().size() + item.version_id().size();
}

std::uint64_t data_bytes_of(const pb::ReplicationItem& item) {
  return item.is_delete() ? 0 : item.size_bytes();
}

void widen_scope(pb::ScanScope& scope, const pb::ScanScope& added) {
  const std::int64_t earlier_ms = scope.deferred_since_ms();
  scope.MergeFrom(added);
  if (earlier_ms != 0) scope.set_deferred_since_ms(earlier_ms);
}

bool has_scan_reached(const pb::ReplicationScan& scan, const std::string& key) {
  const bool is_within_key = !scan.done_position().empty() || !scan.window_positions().empty();
  return key < scan.key() || (key == scan.key() && is_within_key);
}

}  // namespace

void ReplicationQueue::add_version(const std::string& key, ObjectRecord& record, Entry entry,
                                   std::int64_t time_ms) {
  forget(key, record);
  std::erase_if(record.replicas,
                [this](const ReplicaMark& mark) { return mark.destination == destination_.id(); });
  record.replicas.push_back(
      {.destination = destination_.id(), .data_sequence = destination_.next()});
  add_details(key, record, entry, time_ms);
}

void ReplicationQueue::add_details(const std::string& key, ObjectRecord& record, Entry entry,
                                   std::int64_t time_ms) {
  ReplicaMark& mark = mark_of(record, destination_.id());
  if (mark.state == ReplicaState::completed) mark.state = ReplicaState::details_pending;
  mark.last_sequence = destination_.next();
  destination_.set_next(destination_.next() + 1);
  mark.is_deferred = entry == Entry::deferred;
  if (mark.is_deferred) {
    defer(key);
    return;
  }
  pb::ReplicationItem item;
  item.set_sequence(mark.last_sequence);
  item.set_key(key);
  item.set_version_id(record.version_selector());
  item.set_is_delete(record.is_delete_marker);
  if (mark.last_sequence == mark.data_sequence) item.set_size_bytes(record.size_bytes);
  item.set_time_ms(time_ms);
  item.set_may_exist(entry == Entry::repeat);
  put(ItemList::queued, std::move(item));
}

void ReplicationQueue::forget(const std::string& key, const ObjectRecord& record) {
  const ReplicaMark* mark = find_mark(record, destination_.id());
  if (mark == nullptr || mark->state != ReplicaState::skipped) return;
  destination_.set_skipped_count(destination_.skipped_count() - 1);
  if (const auto item = items_.find(ItemList::skipped, key, mark->data_sequence))
    erase(ItemList::skipped, *item);
}

void ReplicationQueue::request_scan(const pb::ScanScope& scope) {
  const bool has_begun = !destination_.scan().key().empty();
  widen_scope(
      has_begun ? *destination_.mutable_next_scan() : *destination_.mutable_scan()->mutable_scope(),
      scope);
}

void ReplicationQueue::defer(const std::string& key) {
  pb::ScanScope scope;
  scope.set_deferred_since_ms(txn_.time_ms);
  widen_scope(has_scan_reached(destination_.scan(), key)
                  ? *destination_.mutable_next_scan()
                  : *destination_.mutable_scan()->mutable_scope(),
              scope);
}

void ReplicationQueue::put(ItemList list, pb::ReplicationItem item) {
  if (list == ItemList::queued) {
    if (destination_.queued_count() == 0) destination_.set_first(item.sequence());
    destination_.set_queued_count(destination_.queued_count() + 1);
    destination_.set_queued_bytes(destination_.queued_bytes() + data_bytes_of(item));
    destination_.set_row_bytes(destination_.row_bytes() + row_bytes_of(item));
  } else if (list == ItemList::failed) {
    destination_.set_failed_count(destination_.failed_count() + 1);
  } else {
    destination_.set_skipped_listed_count(destination_.skipped_listed_count() + 1);
  }
  std::string row_key = items_.key_of(list, item.key(), item.sequence());
  txn_.state.view().put(kCompleted, std::move(row_key), encode_record(std::move(item)));
}

void ReplicationQueue::erase(ItemList list, const pb::ReplicationItem& item) {
  if (list == ItemList::queued) {
    destination_.set_queued_count(destination_.queued_count() - 1);
    destination_.set_queued_bytes(destination_.queued_bytes() - data_bytes_of(item));
    destination_.set_row_bytes(destination_.row_bytes() - row_bytes_of(item));
  } else if (list == ItemList::failed) {
    destination_.set_failed_count(destination_.failed_count() - 1);
  } else {
    destination_.set_skipped_listed_count(destination_.skipped_listed_count() - 1);
  }
  txn_.state.view().erase(kCompleted, items_.key_of(list, item.key(), item.sequence()));
}

void ReplicationQueue::find_first() {
  if (destination_.queued_count() == 0) {
    destination_.set_first(destination_.next());
    return;
  }
  const auto oldest = items_.read(ItemList::queued, {}, destination_.first(), 1);
  if (!oldest.empty()) destination_.set_first(oldest.front().sequence());
}

ReplicaMark& mark_of(ObjectRecord& record, std::uint32_t destination) {
  const auto found = std::ranges::find(record.replicas, destination, &ReplicaMark::destination);
  PREDA_ASSERT(found != record.replicas.end());
  return *found;
}

void store_marks(Transaction& txn, MarkedVersion version) {
  pb::Object& object = version.row.object;
  object.clear_replicas();
  for (const ReplicaMark& mark : version.record.replicas) *object.add_replicas() = to_message(mark);
  txn.state.view().put(kObjects, std::move(version.row.row_key), encode_record(std::move(object)));
}

void save_replication(Transaction& txn, pb::Replication replication) {
  auto& destinations = *replication.mutable_destinations();
  for (auto each = destinations.begin(); each != destinations.end();) {
    const bool has_work = each->queued_count() + each->failed_count() > 0;
    if (replication.is_bucket_deleted() && !has_work) each->set_is_removed(true);
    if (each->is_removed() && !has_work && each->skipped_listed_count() == 0)
      each = destinations.erase(each);
    else
      ++each;
  }
  txn.woken_replications.emplace(replication.incarnation());
  std::string key = keys::replication(replication.incarnation());
  if (replication.is_bucket_deleted() && destinations.empty())
    txn.state.view().erase(kCompleted, std::move(key));
  else
    txn.state.view().put(kCompleted, std::move(key), encode_record(std::move(replication)));
}

}  // namespace predastore::meta
