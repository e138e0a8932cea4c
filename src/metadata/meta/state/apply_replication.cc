#include <algorithm>
#include <utility>

#include "base/reason.h"
#include "meta/state/replication_queue.h"

namespace predastore::meta {
namespace {

constexpr int kStoredDestinationsMax = 4 * kDestinationsMax;  // including removed ones
constexpr std::size_t kReplicaOriginsMax = 256;
constexpr const char* kOperatorPause = "an operator paused it";
constexpr const char* kLineagePause =
    "the destination was restored or its bucket was recreated, so it may lack replicas. Save any "
    "earlier objects that you need from it. `predastore replication resume` then compares all "
    "versions, and sends those that are missing or different";
constexpr const char* kLineagePauseBeforeRecheck =
    "the destination was restored or its bucket was recreated, so it may lack replicas. Save any "
    "earlier objects that you need from it. `predastore replication resume` then compares all "
    "current objects, and sends those that are missing or different";

bool is_same_destination(const pb::ReplicationDestination& stored,
                         const pb::ReplicationDestination& wanted) {
  return !stored.is_removed() && stored.target() == wanted.target() &&
         stored.endpoint() == wanted.endpoint() && stored.bucket() == wanted.bucket();
}

std::uint32_t ensure_destination(Transaction& txn, pb::Replication& replication,
                                 const pb::ReplicationDestination& wanted) {
  for (const pb::ReplicationDestination& stored : replication.destinations()) {
    if (is_same_destination(stored, wanted)) return stored.id();
  }
  replication.set_last_destination_id(replication.last_destination_id() + 1);
  pb::ReplicationDestination& added = *replication.add_destinations();
  added.set_id(replication.last_destination_id());
  added.set_target(wanted.target());
  added.set_endpoint(wanted.endpoint());
  added.set_bucket(wanted.bucket());
  added.set_first(1);
  added.set_next(1);
  if (txn.has_reached(feature::kAdaptiveReplication)) added.set_since_ms(txn.time_ms);
  added.set_pause_reason(txn.state.view()
                             .get(kCompleted, keys::replication_hold(replication.incarnation()))
                             .value_or(""));
  return added.id();
}

Result<pb::ReplicationRules> bind_rules(Transaction& txn, pb::Replication& replication,
                                        const pb::SetReplication& command) {
  if (command.rules_size() > static_cast<int>(kReplicationRulesMax) ||
      command.destinations_size() > static_cast<int>(kDestinationsMax))
    return make_error(ErrorCode::InvalidArgument, "too many replication rules or destinations");
  pb::ReplicationRules rules;
  *rules.mutable_rules() = command.rules();
  for (pb::ReplicationRule& rule : *rules.mutable_rules()) {
    if (rule.destination() >= static_cast<std::uint32_t>(command.destinations_size()))
      return make_error(ErrorCode::InvalidArgument, "a replication rule has no destination");
    const auto& wanted = command.destinations(static_cast<int>(rule.destination()));
    rule.set_destination(ensure_destination(txn, replication, wanted));
  }
  if (replication.destinations_size() > kStoredDestinationsMax)
    return make_error(Reason::overloaded, "the queues of former destinations are being deleted");
  return rules;
}

void adopt_rules(ReplicationQueue& queue, const pb::ReplicationRules& rules) {
  pb::ReplicationDestination& destination = queue.destination();
  destination.set_generation(destination.generation() + 1);
  destination.set_is_removed(true);
  pb::ScanScope scope;
  for (const pb::ReplicationRule& rule : rules.rules()) {
    if (rule.destination() != destination.id()) continue;
    destination.clear_is_removed();
    if (rule.sends_existing() && !rule.is_disabled()) scope.set_has_existing(true);
  }
  if (scope.has_existing()) queue.request_scan(scope);
}

// The queues of a former source describe a state that it no longer has.
void inherit_origins(Transaction& txn, pb::Replication& replication,
                     const pb::ReplicationHandover& handover) {
  for (pb::ReplicationDestination& each : *replication.mutable_destinations())
    each.set_is_removed(true);
  txn.state.view().erase(kCompleted, keys::replication_hold(replication.incarnation()));
  ReplicaOrigins origins{handover.origins().begin(), handover.origins().end()};
  for (const std::uint64_t own : origins_of(replication)) {
    if (std::ranges::count(origins, own) == 0) origins.push_back(own);
  }
  origins.push_back(replication.incarnation() ^ static_cast<std::uint64_t>(txn.time_ms));
  // The first origin has labeled the first copy.
  if (origins.size() > kReplicaOriginsMax)
    origins.erase(origins.begin() + 1, origins.end() - (kReplicaOriginsMax - 1));
  replication.mutable_origins()->Assign(origins.begin(), origins.end());
  replication.set_promoted_ms(txn.time_ms);
}

// A standby has no marks, so a scan compares the selected versions with the destination. The
// consent to overwrite ends, because the destination may be ahead of the promoted state.
void inherit_destination(ReplicationQueue& queue, const pb::ReplicationHandover& handover) {
  pb::ReplicationDestination& destination = queue.destination();
  destination.clear_since_ms();
  for (const pb::ReplicationDestination& former : handover.destinations()) {
    if (former.target() != destination.target() || former.bucket() != destination.bucket())
      continue;
    destination.set_since_ms(former.since_ms());
    destination.set_pause_reason(former.pause_reason().substr(0, kReplicationErrorMaxBytes));
    if (former.endpoint() != destination.endpoint()) continue;
    destination.set_is_checked(former.is_checked());
    destination.set_lineage(former.lineage());
  }
  pb::ScanScope scope;
  scope.set_has_inherited(true);
  scope.set_omits_markers(handover.has_lifecycle());
  queue.request_scan(scope);
}

// A standby reads the handover again when the bucket's documents change.
void save_for_standbys(Transaction& txn, pb::Replication replication) {
  if (txn.has_reached(feature::kAdaptiveReplication) && !replication.is_bucket_deleted()) {
    const auto before = find_replication(txn.state.view(), replication.incarnation());
    if (before &&
        handover_of(*before).SerializeAsString() != handover_of(replication).SerializeAsString())
      count_document_change(txn, Incarnation{replication.incarnation()});
  }
  save_replication(txn, std::move(replication));
}

void count_omissions(pb::ReplicationDestination& destination, std::uint32_t omissions) {
  for (int index = 0; index < static_cast<int>(kOmissionNames.size()); ++index) {
    if ((omissions & bit_of(static_cast<Omission>(index))) == 0) continue;
    while (destination.omitted_counts_size() <= index) destination.add_omitted_counts(0);
    destination.set_omitted_counts(index, destination.omitted_counts(index) + 1);
  }
}

// A result counts only for the bytes that the sender has read, and completes the mark only if the
// tags and the lock have not changed since.
void settle_mark(ReplicationQueue& queue, pb::ReplicationItem item,
                 const pb::ReplicationResult& result, ReplicaMark& mark) {
  const auto outcome = static_cast<ItemOutcome>(result.outcome());
  const bool is_same_data =
      item.is_delete()
          ? mark.data_sequence == item.sequence()
          : outcome != ItemOutcome::obsolete && mark.data_sequence == result.mark().data_sequence();
  if (!is_same_data || !mark.is_pending()) return;
  if (outcome == ItemOutcome::skipped) {
    mark.state = ReplicaState::skipped;
    pb::ReplicationDestination& destination = queue.destination();
    destination.set_skipped_count(destination.skipped_count() + 1);
    item.set_sequence(mark.data_sequence);
    if (destination.skipped_listed_count() < kSkippedItemsMax)
      queue.put(ItemList::skipped, std::move(item));
  } else {
    const bool is_unchanged =
        item.is_delete() || mark.last_sequence == result.mark().last_sequence();
    mark.state = is_unchanged ? ReplicaState::completed : ReplicaState::details_pending;
    mark.replica_version_id = result.mark().replica_version_id().substr(0, kVersionIdMaxBytes);
  }
  if (!mark.is_pending()) mark.is_deferred = false;
}

// Returns whether the version still depends on this item.
Result<bool> settle_version(Transaction& txn, const BucketRecord& bucket, ReplicationQueue& queue,
                            const pb::ReplicationItem& item, const pb::ReplicationResult& result) {
  PREDA_TRY(auto version, find_marked(txn.state, bucket, item.key(), item.version_id()));
  const std::uint32_t id = queue.destination().id();
  if (!version || find_mark(version->record, id) == nullptr) return false;
  ReplicaMark& mark = mark_of(version->record, id);
  const ReplicaMark before = mark;
  settle_mark(queue, item, result, mark);
  const bool is_needed = mark.is_pending() && mark.last_sequence == item.sequence();
  if (mark != before) store_marks(txn, *std::move(version));
  return is_needed;
}

Result<void> settle_item(Transaction& txn, const std::optional<BucketRecord>& bucket,
                         ReplicationQueue& queue, const pb::ReplicationResult& result) {
  if (result.outcome() > static_cast<std::uint32_t>(ItemOutcome::skipped))
    return make_error(ErrorCode::InvalidArgument, "unknown outcome of a replication item");
  ItemList list = ItemList::queued;
  auto item = queue.items().find(list, {}, result.sequence());
  if (!item) {
    list = ItemList::failed;
    item = queue.items().find(list, result.key(), result.sequence());
  }
  if (!item) return {};
  item->set_error(result.error().substr(0, kReplicationErrorMaxBytes));
  const auto outcome = static_cast<ItemOutcome>(result.outcome());
  bool has_failed = outcome == ItemOutcome::failed;
  if (!has_failed && bucket) {
    PREDA_TRY(has_failed, settle_version(txn, *bucket, queue, *item, result));
    if (has_failed) item->set_error("the version changed while it was sent");
  }
  pb::ReplicationDestination& destination = queue.destination();
  if (has_failed && list == ItemList::queued && destination.failed_count() >= kFailedItemsMax)
    return {};
  queue.erase(list, *item);
  if (has_failed) {
    item->set_may_exist(true);
    queue.put(ItemList::failed, *std::move(item));
  } else if (outcome == ItemOutcome::sent) {
    destination.set_sent_count(destination.sent_count() + 1);
    destination.set_sent_bytes(destination.sent_bytes() + result.sent_bytes());
    count_omissions(destination, result.omissions());
  }
  return {};
}

Result<void> resend_key(Transaction& txn, const BucketRecord& bucket, ReplicationQueue& queue,
                        const std::string& key) {
  PREDA_TRY(auto version, find_marked(txn.state, bucket, key, {}));
  if (!version) return make_error(Reason::no_key);
  const std::uint32_t id = queue.destination().id();
  const auto rules = load_replication_rules(txn.state.view(), bucket.incarnation.value());
  // Without a mark, a delete marker may be the work of a lifecycle rule.
  if (find_mark(version->record, id) == nullptr &&
      (version->record.is_delete_marker ||
       find_sending_rule(rules, id, key, version->record) == nullptr))
    return make_error(Reason::no_key);
  queue.add_version(key, version->record, ReplicationQueue::Entry::repeat, txn.time_ms);
  store_marks(txn, *std::move(version));
  return {};
}

void resend_all(ReplicationQueue& queue) {
  pb::ScanScope scope;
  scope.set_has_skipped(true);
  scope.set_has_completed(true);
  scope.set_has_existing(true);
  queue.request_scan(scope);
}

// Pauses, because the destination may have been restored to recover what this cluster overwrote.
void adopt_lineage(Transaction& txn, const std::optional<BucketRecord>& bucket,
                   ReplicationQueue& queue, const pb::AdvanceReplication& command) {
  pb::ReplicationDestination& destination = queue.destination();
  const std::string previous = std::exchange(*destination.mutable_lineage(), command.lineage());
  destination.set_timeline_position(command.timeline_position());
  if (previous.empty() || (previous == command.lineage() && !command.is_rolled_back())) return;
  if (!txn.has_reached(feature::kLineageRecheck)) {
    destination.set_pause_reason(kLineagePauseBeforeRecheck);
    if (bucket) resend_all(queue);
    return;
  }
  destination.set_pause_reason(kLineagePause);
  // The checks and the operator's consent applied to the former contents.
  destination.set_generation(destination.generation() + 1);
  destination.clear_is_checked();
  destination.clear_accepts_other_data();
  if (!bucket) return;
  txn.state.view().put(kCompleted, keys::replication_hold(bucket->incarnation.value()),
                       kLineagePause);
  pb::ScanScope scope;
  scope.set_has_skipped(true);
  scope.set_has_existing(true);
  scope.set_has_history(true);
  queue.request_scan(scope);
}

Result<void> run_replication_action(Transaction& txn, const std::optional<BucketRecord>& bucket,
                                    ReplicationQueue& queue,
                                    const pb::ControlReplication& command) {
  pb::ReplicationDestination& destination = queue.destination();
  pb::ScanScope scope;
  scope.set_has_skipped(true);
  switch (static_cast<ReplicationAction>(command.action())) {
    case ReplicationAction::pause:
      if (destination.pause_reason().empty()) destination.set_pause_reason(kOperatorPause);
      if (bucket)
        txn.state.view().put(kCompleted, keys::replication_hold(command.incarnation()),
                             kOperatorPause);
      return {};
    case ReplicationAction::accept_other_data:
      destination.set_accepts_other_data(true);
      [[fallthrough]];
    case ReplicationAction::resume: destination.clear_pause_reason(); return {};
    case ReplicationAction::retry:
      if (bucket && destination.skipped_count() > 0) queue.request_scan(scope);
      return {};
    case ReplicationAction::resend_key:
      if (!bucket) return make_error(Reason::no_key);
      return resend_key(txn, *bucket, queue, command.key());
    case ReplicationAction::resend_all:
      if (bucket) resend_all(queue);
      destination.clear_lost_delete_count();
      if (has_omitted(destination, Omission::tags))  // the scan sends them, or counts them again
        destination.set_omitted_counts(static_cast<int>(Omission::tags), 0);
      return {};
    case ReplicationAction::remove:
      if (bucket) return make_error(Reason::bucket_state);
      destination.set_is_removed(true);
      return {};
  }
  return make_error(ErrorCode::InvalidArgument, "unknown replication action");
}

}  // namespace

Result<void> apply_set_replication(Transaction& txn, pb::SetReplication& command) {
  PREDA_TRY(BucketRecord bucket, find_bucket(txn.state, command.bucket(), txn.incarnation));
  PREDA_CHECK(check_import_epoch(txn, bucket));
  if (command.has_expected()) {
    PREDA_CHECK(check_document_changes(txn, bucket.incarnation, command.expected()));
  }
  const bool has_rules = !command.rules().empty();
  // After an undone demotion, the bucket's own queues are still valid.
  const bool inherits =
      command.has_handover() &&
      !(bucket.has_replication && command.handover().incarnation() == bucket.incarnation.value());
  if (!has_rules && !bucket.has_replication && !inherits) return {};
  if (has_rules && bucket.versioning == Versioning::suspended)
    return make_error(Reason::bucket_state);
  StateView& view = txn.state.view();
  auto replication = find_replication(view, bucket.incarnation.value()).value_or(pb::Replication{});
  replication.set_incarnation(bucket.incarnation.value());
  replication.set_bucket(bucket.name);
  replication.set_owner(bucket.owner);
  if (inherits) inherit_origins(txn, replication, command.handover());
  PREDA_TRY(const pb::ReplicationRules rules, bind_rules(txn, replication, command));

  const std::string name{kReplicationDocument};
  std::string rules_key = keys::replication_rules(replication.incarnation());
  count_document_change(txn, bucket.incarnation);
  if (has_rules) {
    PREDA_CHECK(put_document(txn, bucket.incarnation, name, command.document()));
    std::string encoded = encode_record(rules);
    // Configuration tools repeat their requests, which must not cause a scan each time.
    if (view.get(kCompleted, rules_key) == encoded) return {};
    view.put(kCompleted, std::move(rules_key), std::move(encoded));
  } else {
    view.erase(kTopology, keys::bucket_document(bucket.incarnation, name));
    view.erase(kCompleted, std::move(rules_key));
  }
  for (pb::ReplicationDestination& destination : *replication.mutable_destinations()) {
    ReplicationQueue queue{txn, replication, destination};
    adopt_rules(queue, rules);
    if (!inherits || destination.is_removed()) continue;
    inherit_destination(queue, command.handover());
    if (!destination.pause_reason().empty())
      view.put(kCompleted, keys::replication_hold(replication.incarnation()),
               destination.pause_reason());
  }
  save_replication(txn, std::move(replication));
  bucket.has_replication = has_rules;
  txn.state.put_bucket(bucket);
  return {};
}

// A destination that has ended has no progress to store.
Result<void> apply_advance_replication(Transaction& txn, pb::AdvanceReplication& command) {
  if (command.results_size() > static_cast<int>(kReplicationStepItems))
    return make_error(ErrorCode::InvalidArgument, "too many replication results in one command");
  auto replication = find_replication(txn.state.view(), command.incarnation());
  if (!replication) return {};
  pb::ReplicationDestination* destination = find_destination(*replication, command.destination());
  if (destination == nullptr || destination->is_removed()) return {};
  const auto bucket = find_source_bucket(txn.state, *replication);
  ReplicationQueue queue{txn, *replication, *destination};
  for (const pb::ReplicationResult& result : command.results()) {
    PREDA_CHECK(settle_item(txn, bucket, queue, result));
  }
  queue.find_first();
  if (!command.lineage().empty()) adopt_lineage(txn, bucket, queue, command);
  if (command.last_error().empty())
    destination->clear_failing_since_ms();
  else if (destination->last_error().empty())
    destination->set_failing_since_ms(txn.time_ms);
  destination->set_last_error(command.last_error().substr(0, kReplicationErrorMaxBytes));
  if (command.generation() == destination->generation()) {
    if (command.is_checked()) destination->set_is_checked(true);
    if (destination->pause_reason().empty())
      destination->set_pause_reason(command.pause_reason().substr(0, kReplicationErrorMaxBytes));
  }
  save_for_standbys(txn, *std::move(replication));
  return {};
}

Result<void> apply_control_replication(Transaction& txn, pb::ControlReplication& command) {
  auto replication = find_replication(txn.state.view(), command.incarnation());
  if (!replication) return {};
  pb::ReplicationDestination* destination = find_destination(*replication, command.destination());
  if (destination == nullptr || destination->is_removed()) return {};
  const bool was_paused = !destination->pause_reason().empty();
  ReplicationQueue queue{txn, *replication, *destination};
  PREDA_CHECK(
      run_replication_action(txn, find_source_bucket(txn.state, *replication), queue, command));
  destination->set_generation(destination->generation() + 1);
  if (std::ranges::all_of(
          replication->destinations(),
          [](const auto& each) { return each.is_removed() || each.pause_reason().empty(); }) &&
      was_paused)
    txn.state.view().erase(kCompleted, keys::replication_hold(command.incarnation()));
  save_for_standbys(txn, *std::move(replication));
  return {};
}

}  // namespace predastore::meta
