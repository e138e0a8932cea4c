// Turns the object changes of a command into rows of its bucket's feed.
#include <algorithm>
#include <utility>

#include "base/parse.h"
#include "base/reason.h"
#include "meta/state/feed_writer.h"

namespace predastore::meta {
namespace {

// Versions reports what happened to a key. The command tells why.
ChangeKind refine_kind(ChangeKind kind, const pb::Command& command) {
  if (command.has_apply_lifecycle())
    return kind == ChangeKind::removal ? ChangeKind::expiration : ChangeKind::expiration_marker;
  if (kind != ChangeKind::put) return kind;
  if (command.has_complete_upload()) return ChangeKind::multipart_upload;
  const auto operation = static_cast<Cause::Operation>(command.cause().operation());
  if (!command.has_put_object() || operation == Cause::Operation::copy) return ChangeKind::copy;
  return operation == Cause::Operation::post ? ChangeKind::post : ChangeKind::put;
}

bool matches_filter(const pb::FeedRule& rule, std::string_view key) {
  if (!rule.has_wildcards()) return key.starts_with(rule.prefix()) && key.ends_with(rule.suffix());
  const std::string pattern = rule.prefix() + '*' + rule.suffix();
  std::string_view rest = pattern;
  for (bool is_first = true; rest.find('*') != rest.npos; is_first = false) {
    const std::string_view literal = take_until(rest, '*');
    const std::size_t at = key.find(literal);
    if (at == key.npos || (is_first && at != 0)) return false;
    key.remove_prefix(at + literal.size());
  }
  return key.ends_with(rest);
}

void match_rules(FeedWriter& writer, const pb::FeedRules& rules, pb::Change& change) {
  const ChangeKinds kind = kind_bit(static_cast<ChangeKind>(change.kind()));
  for (const pb::FeedRule& rule : rules.rules()) {
    if ((rule.kinds() & kind) == 0 || !matches_filter(rule, change.key())) continue;
    const std::uint32_t id = writer.find_subscription(rule.target())->id();
    if (std::ranges::count(change.matches(), id, &pb::FeedMatch::subscription) != 0) continue;
    pb::FeedMatch& match = *change.add_matches();
    match.set_subscription(id);
    match.set_rule_id(rule.id());
  }
}

// Rows after a pending event cannot be deleted, so rows for readers would displace events. They may
// fill half of the feed. The size is estimated from the mean row.
bool has_room_for_readers(const pb::Feed& feed) {
  std::uint64_t oldest_pending = feed.next();
  for (const pb::Subscription& subscription : feed.subscriptions()) {
    if (subscription.pending_count() > 0)
      oldest_pending = std::min(oldest_pending, subscription.cursor());
  }
  if (oldest_pending == feed.next()) return true;
  const std::uint64_t row_bytes = feed.bytes() / (feed.next() - feed.first());
  return row_bytes * (feed.next() - oldest_pending) <= bytes_max_of(feed) / 2;
}

void note_details(const ObjectRecord& record, pb::ChangeDetails& details) {
  details.set_encryption_mode(static_cast<std::uint32_t>(record.encryption.mode));
  for (const auto& [name, value] : record.headers) {
    if (name == "content-type") continue;
    pb::Pair& pair = *details.add_headers();
    pair.set_key(name);
    pair.set_value(value);
  }
}

}  // namespace

void note_change(Transaction& txn, const BucketRecord& bucket, ChangeKind kind,
                 const std::string& key, const ObjectRecord& record, bool is_history_only) {
  if (!bucket.has_feed) return;
  txn.changed_bucket = bucket.incarnation;
  pb::Change& change = txn.changes.emplace_back();
  change.set_kind(static_cast<std::uint32_t>(kind));
  change.set_key(key);
  if (bucket.was_versioned()) change.set_version_id(record.version_selector());
  change.set_size_bytes(record.size_bytes);
  change.set_etag(record.etag);
  change.set_is_delete_marker(record.is_delete_marker);
  change.set_is_history_only(is_history_only);
  if (txn.has_reached(feature::kStandby)) change.set_last_modified_ms(record.last_modified_ms);
  const bool has_details = txn.has_reached(feature::kAdaptiveDelivery);
  if (has_details) note_details(record, *change.mutable_details());
  if (has_details ? kind == ChangeKind::removal : kind != ChangeKind::put) return;
  if (const auto type = record.headers.find("content-type"); type != record.headers.end())
    change.set_content_type(type->second);
  for (const auto& [name, value] : record.user_metadata) {
    pb::Pair& pair = *change.add_user_metadata();
    pair.set_key(name);
    pair.set_value(value);
  }
}

Result<void> append_changes(Transaction& txn, const pb::Command& command) {
  if (txn.changes.empty()) return {};
  StateView& view = txn.state.view();
  auto stored = find_feed(view, txn.changed_bucket.value());
  if (!stored) return {};
  FeedWriter writer{txn, *std::move(stored)};
  const pb::Feed& feed = writer.feed();
  const auto rules =
      view.get_record<pb::FeedRules>(kCompleted, keys::feed_rules(feed.incarnation()));
  bool has_events = false;
  for (pb::Change& change : txn.changes) {
    const ChangeKind kind = refine_kind(static_cast<ChangeKind>(change.kind()), command);
    change.set_kind(static_cast<std::uint32_t>(kind));
    if (rules && command.import_epoch() == 0) match_rules(writer, *rules, change);
    has_events = has_events || !change.matches().empty();
  }
  if (!has_events && feed.complete_from() == 0) return {};

  // Checked before the rows are added, so that a command that exceeds the limit alone can succeed.
  if (has_events && refuses_events(view, feed)) return make_error(Reason::feed_full);
  for (pb::Change& change : txn.changes) {
    if (change.matches().empty()) {
      if (!has_room_for_readers(feed)) writer.record_matches_only();
      if (feed.complete_from() == 0) continue;
      // Only listeners need more than a listing shows, and a standby keeps its rows for days.
      if (feed.listened_until_ms() <= txn.system.log_time_ms()) {
        change.clear_content_type();
        change.clear_user_metadata();
        change.clear_details();
      } else if (!command.cause().user_agent().empty()) {
        change.mutable_cause()->set_user_agent(command.cause().user_agent());
      }
    } else if (command.has_cause()) {
      *change.mutable_cause() = command.cause();
    }
    writer.append(std::move(change));
  }
  if (feed.bytes() > bytes_max_of(feed)) writer.trim(bytes_max_of(feed));
  if (has_events) txn.woken_feeds.insert(txn.changed_bucket);
  writer.save();
  return {};
}

}  // namespace predastore::meta
