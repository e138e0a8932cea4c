#include "meta/replication.h"

#include <algorithm>
#include <utility>

#include "meta/client/requests.h"

namespace predastore::meta {

pb::ReplicaMark to_message(const ReplicaMark& mark) {
  pb::ReplicaMark message;
  message.set_destination(mark.destination);
  message.set_state(static_cast<std::uint32_t>(mark.state));
  message.set_data_sequence(mark.data_sequence);
  message.set_last_sequence(mark.last_sequence);
  message.set_is_deferred(mark.is_deferred);
  message.set_replica_version_id(mark.replica_version_id);
  return message;
}

Result<ReplicaMark> from_message(const pb::ReplicaMark& message) {
  if (message.state() > static_cast<std::uint32_t>(ReplicaState::skipped))
    return make_error(ErrorCode::Corruption, "unknown replication state");
  return ReplicaMark{.destination = message.destination(),
                     .state = static_cast<ReplicaState>(message.state()),
                     .data_sequence = message.data_sequence(),
                     .last_sequence = message.last_sequence(),
                     .is_deferred = message.is_deferred(),
                     .replica_version_id = message.replica_version_id()};
}

const ReplicaMark* find_mark(const ObjectRecord& record, std::uint32_t destination) {
  const auto found = std::ranges::find(record.replicas, destination, &ReplicaMark::destination);
  return found == record.replicas.end() ? nullptr : &*found;
}

const ReplicaMark* find_due_mark(const ObjectRecord& record, std::uint32_t destination,
                                 std::uint64_t sequence) {
  const ReplicaMark* mark = find_mark(record, destination);
  if (mark == nullptr || !mark->is_pending()) return nullptr;
  return record.version_id.empty() || sequence >= mark->data_sequence ? mark : nullptr;
}

bool needs_scan_step(const pb::ReplicationDestination& destination) {
  return destination.is_removed() ||
         (destination.has_scan() && destination.queued_count() < kScanQueueItems);
}

Task<Result<pb::ReplicationList>> fetch_replications(Client& meta, Instant deadline) {
  pb::ReplicationList all;
  PREDA_CO_TRY(bool has_more, co_await meta.has_reached(feature::kReplication, deadline));
  while (has_more) {
    pb::ListReplications query;
    if (!all.replications().empty()) query.set_from(all.replications().rbegin()->incarnation() + 1);
    PREDA_CO_TRY(pb::ReplicationList page, co_await meta.fetch(std::move(query), deadline));
    for (pb::Replication& each : *page.mutable_replications())
      *all.add_replications() = std::move(each);
    has_more = page.is_truncated();
  }
  co_return all;
}

}  // namespace predastore::meta
