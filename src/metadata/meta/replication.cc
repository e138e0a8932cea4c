#include "meta/replication.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "meta/client/requests.h"

namespace predastore::meta {
namespace {

constexpr std::string_view kHandoverStart = "<!--predastore-handover ";
constexpr std::string_view kHandoverEnd = "-->";
constexpr std::size_t kHandoverMaxBytes = 64 << 10;

}  // namespace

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

bool has_omitted(const pb::ReplicationDestination& destination, Omission omission) {
  const int index = static_cast<int>(omission);
  return index < destination.omitted_counts_size() && destination.omitted_counts(index) > 0;
}

ReplicaOrigins origins_of(const pb::Replication& replication) {
  if (replication.origins().empty()) return {replication.incarnation()};
  return {replication.origins().begin(), replication.origins().end()};
}

pb::ReplicationHandover handover_of(const pb::Replication& replication) {
  pb::ReplicationHandover handover;
  handover.set_incarnation(replication.incarnation());
  for (const std::uint64_t origin : origins_of(replication)) handover.add_origins(origin);
  for (const pb::ReplicationDestination& each : replication.destinations()) {
    if (each.is_removed()) continue;
    pb::ReplicationDestination& kept = *handover.add_destinations();
    kept.set_target(each.target());
    kept.set_endpoint(each.endpoint());
    kept.set_bucket(each.bucket());
    kept.set_since_ms(each.since_ms());
    kept.set_pause_reason(each.pause_reason());
    kept.set_is_checked(each.is_checked());
    kept.set_lineage(each.lineage());
  }
  return handover;
}

std::string with_handover(std::string document, const pb::ReplicationHandover& handover) {
  document.append(kHandoverStart).append(to_base64(as_bytes(handover.SerializeAsString())));
  document.append(kHandoverEnd);
  return document;
}

pb::ReplicationHandover take_handover(std::string& document) {
  pb::ReplicationHandover handover;
  const std::size_t start = document.rfind(kHandoverStart);
  if (start == std::string::npos || !document.ends_with(kHandoverEnd)) return handover;
  std::string text = document.substr(start + kHandoverStart.size());
  text.resize(text.size() - kHandoverEnd.size());
  document.resize(start);
  if (text.size() > kHandoverMaxBytes || !handover.ParseFromString(from_base64(text).value_or("")))
    handover.Clear();
  handover.DiscardUnknownFields();  // they would stop the replicas that apply it
  return handover;
}

void ensure_handover(std::string& document, Incarnation source, bool has_lifecycle) {
  if (document.ends_with(kHandoverEnd)) return;
  pb::ReplicationHandover handover;
  handover.set_incarnation(source.value());
  handover.add_origins(source.value());
  handover.set_has_lifecycle(has_lifecycle);
  document = with_handover(std::move(document), handover);
}

Task<Result<pb::ReplicationList>> fetch_replications(Client& meta, Instant deadline) {
  pb::ReplicationList all;
  for (bool has_more = true; has_more;) {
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
