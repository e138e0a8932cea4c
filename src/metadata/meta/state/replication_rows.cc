#include "meta/state/replication_rows.h"

#include <algorithm>
#include <utility>

#include "base/parse.h"

namespace predastore::meta {
namespace {

constexpr const char* kReplicationPrefix = "p";

bool has_encoded_tag(const ObjectRecord& record, std::string_view tag) {
  const auto tags = record.headers.find(kTaggingHeader);
  return tags != record.headers.end() && list_contains(tags->second, '&', tag);
}

bool matches_filter(const pb::ReplicationRule& rule, std::string_view key,
                    const ObjectRecord& record) {
  return key.starts_with(rule.prefix()) &&
         std::ranges::all_of(rule.tags(),
                             [&](const std::string& tag) { return has_encoded_tag(record, tag); });
}

bool awaits_scan(StateView& view, const BucketRecord& bucket,
                 const pb::ReplicationDestination& destination, const std::string& key,
                 const ObjectRecord& record) {
  const pb::ReplicationScan& scan = destination.scan();
  const bool is_inherited = key >= scan.key() && is_inherited_version(destination, record);
  if (!is_inherited && !destination.next_scan().has_existing() &&
      (!scan.scope().has_existing() || key < scan.key()))
    return false;
  const pb::ReplicationRules rules = load_replication_rules(view, bucket.incarnation.value());
  const pb::ReplicationRule* rule = find_sending_rule(rules, destination.id(), key, record);
  return rule != nullptr && (is_inherited || rule->sends_existing());
}

ReplicationStatus status_at(StateView& view, const BucketRecord& bucket,
                            const pb::ReplicationDestination& destination, const std::string& key,
                            const ObjectRecord& record) {
  const ReplicaMark* mark = find_mark(record, destination.id());
  if (mark == nullptr) {
    if (!awaits_scan(view, bucket, destination, key, record)) return ReplicationStatus::none;
    return ReplicationStatus::pending;
  }
  if (mark->state == ReplicaState::completed) return ReplicationStatus::completed;
  if (mark->state == ReplicaState::skipped) return ReplicationStatus::failed;
  const ItemRows items{view, bucket.incarnation.value(), destination.id()};
  const bool has_failed =
      destination.failed_count() > 0 && items.find(ItemList::failed, key, mark->last_sequence);
  return has_failed ? ReplicationStatus::failed : ReplicationStatus::pending;
}

}  // namespace

std::string keys::replication(std::uint64_t incarnation) {
  return kReplicationPrefix + be64(incarnation);
}

std::string keys::replication_rules(std::uint64_t incarnation) { return 'q' + be64(incarnation); }

std::string keys::replication_hold(std::uint64_t incarnation) {
  return replication_rules(incarnation) + 'h';
}

std::optional<pb::Replication> find_replication(StateView& view, std::uint64_t incarnation) {
  return view.get_record<pb::Replication>(kCompleted, keys::replication(incarnation));
}

std::vector<pb::Replication> replications_from(StateView& view, std::uint64_t incarnation,
                                               std::size_t count_max) {
  std::vector<pb::Replication> found;
  const std::string end = keys::after_prefix(kReplicationPrefix);
  Cursor cursor{view, kCompleted, end};
  for (cursor.seek(keys::replication(incarnation));
       cursor.valid_within(kReplicationPrefix) && found.size() < count_max; cursor.next()) {
    if (auto each = view.decode<pb::Replication>(cursor.value())) found.push_back(*std::move(each));
  }
  return found;
}

pb::ReplicationRules load_replication_rules(StateView& view, std::uint64_t incarnation) {
  return view.get_record<pb::ReplicationRules>(kCompleted, keys::replication_rules(incarnation))
      .value_or(pb::ReplicationRules{});
}

pb::ReplicationDestination* find_destination(pb::Replication& replication, std::uint32_t id) {
  for (pb::ReplicationDestination& destination : *replication.mutable_destinations()) {
    if (destination.id() == id) return &destination;
  }
  return nullptr;
}

std::optional<BucketRecord> find_source_bucket(State& state, const pb::Replication& replication) {
  auto bucket = state.find_bucket(replication.bucket());
  if (bucket && bucket->incarnation.value() != replication.incarnation()) bucket.reset();
  return bucket;
}

ItemRows::ItemRows(StateView& view, std::uint64_t incarnation, std::uint32_t destination)
    : view_(view), prefix_(keys::replication_rules(incarnation) + keys::be64(destination)) {}

std::string ItemRows::key_of(ItemList list, std::string_view key, std::uint64_t sequence) const {
  std::string row_key = prefix_ + static_cast<char>(list);
  if (list != ItemList::queued) row_key += keys::terminated(key);
  return row_key + keys::be64(sequence);
}

std::optional<pb::ReplicationItem> ItemRows::find(ItemList list, std::string_view key,
                                                  std::uint64_t sequence) const {
  return view_.get_record<pb::ReplicationItem>(kCompleted, key_of(list, key, sequence));
}

std::vector<pb::ReplicationItem> ItemRows::read(ItemList list, std::string_view from_key,
                                                std::uint64_t from_sequence,
                                                std::size_t count_max) const {
  std::vector<pb::ReplicationItem> items;
  const std::string prefix = prefix_ + static_cast<char>(list);
  const std::string end = keys::after_prefix(prefix);
  Cursor cursor{view_, kCompleted, end};
  for (cursor.seek(key_of(list, from_key, from_sequence)); cursor.valid_within(prefix);
       cursor.next()) {
    if (auto item = view_.decode<pb::ReplicationItem>(cursor.value()))
      items.push_back(*std::move(item));
    if (items.size() >= count_max) break;  // before next(), which may pass over tombstones
  }
  return items;
}

Result<std::optional<MarkedVersion>> find_marked(State& state, const BucketRecord& bucket,
                                                 const std::string& key,
                                                 const std::string& version_id) {
  VersionRows rows{state, bucket};
  PREDA_TRY(auto row, rows.find(key, version_id));
  if (!row) return std::optional<MarkedVersion>{};
  PREDA_TRY(ObjectRecord record, from_message(row->object));
  return std::optional{MarkedVersion{*std::move(row), std::move(record)}};
}

const pb::ReplicationRule* find_sending_rule(const pb::ReplicationRules& rules,
                                             std::uint32_t destination, std::string_view key,
                                             const ObjectRecord& record) {
  for (const pb::ReplicationRule& rule : rules.rules()) {
    if (rule.destination() != destination || rule.is_disabled() ||
        !matches_filter(rule, key, record))
      continue;
    if (record.is_delete_marker) return rule.sends_deletes() ? &rule : nullptr;
    const bool is_omitted =
        rule.omits_kms_objects() && record.encryption.mode == EncryptionMode::sse_kms;
    return is_omitted ? nullptr : &rule;
  }
  return nullptr;
}

const pb::ReplicationRule* find_settings_rule(const pb::ReplicationRules& rules,
                                              std::uint32_t destination, std::string_view key,
                                              const ObjectRecord& record) {
  if (const auto* rule = find_sending_rule(rules, destination, key, record)) return rule;
  for (const pb::ReplicationRule& rule : rules.rules()) {
    if (rule.destination() == destination && key.starts_with(rule.prefix())) return &rule;
  }
  return nullptr;
}

bool is_inherited_version(const pb::ReplicationDestination& destination,
                          const ObjectRecord& record) {
  return destination.scan().scope().has_inherited() &&
         record.last_modified_ms >= destination.since_ms() &&
         !record.user_metadata.contains(kReplicaMetadata);
}

ReplicationStatus replication_status_of(StateView& view, const BucketRecord& bucket,
                                        const std::string& key, const pb::Object& object) {
  ReplicationStatus all = ReplicationStatus::none;
  if (!bucket.has_replication) return all;
  const auto replication = find_replication(view, bucket.incarnation.value());
  const auto record = view.kept(from_message(object));
  if (!replication || !record) return all;
  for (const pb::ReplicationDestination& destination : replication->destinations()) {
    if (destination.is_removed()) continue;
    all = std::max(all, status_at(view, bucket, destination, key, *record));
  }
  return all;
}

}  // namespace predastore::meta
