#include "meta/state/feed_writer.h"

#include <algorithm>

#include "base/codec.h"
#include "digest/crc.h"

namespace predastore::meta {
namespace {

// After a rollback, the feed repeats its sequence numbers, but neither its digests nor its
// sequencers. The digest omits the row's content, which a reader may not be allowed to see.
void link_to_history(const pb::Timeline& timeline, pb::Feed& feed, pb::Change& change) {
  Encoder times;
  times.le(static_cast<std::uint64_t>(change.time_ms())).le(change.log_time_ms());
  times.le(timeline.period().id());
  change.set_preceding_digest(feed.digest());
  feed.set_digest(digest::crc64nvme(as_bytes(times.str()), feed.digest()));
  const auto branch_ms =
      static_cast<std::uint64_t>(std::max<std::int64_t>(timeline.branch().started_ms(), 0));
  feed.set_sequencer_era(std::max(feed.sequencer_era(), branch_ms));
  if (feed.sequencer_era() > feed.era()) change.set_sequencer_era(feed.sequencer_era());
}

}  // namespace

FeedWriter::FeedWriter(Transaction& txn, const BucketRecord& bucket) : txn_(txn) {
  if (auto stored = find_feed(txn.state.view(), bucket.incarnation.value())) {
    feed_ = *std::move(stored);
  } else {
    feed_.set_incarnation(bucket.incarnation.value());
    feed_.set_bucket(bucket.name);
    feed_.set_first(1);
    feed_.set_next(1);
    begin_era();
  }
  feed_.set_owner(bucket.owner);
  feed_.set_region(bucket.region);
}

pb::Subscription* FeedWriter::find_subscription(const std::string& target) {
  for (pb::Subscription& subscription : *feed_.mutable_subscriptions()) {
    if (subscription.target() == target) return &subscription;
  }
  return nullptr;
}

pb::Subscription* FeedWriter::find_subscription(std::uint32_t id) {
  for (pb::Subscription& subscription : *feed_.mutable_subscriptions()) {
    if (subscription.id() == id) return &subscription;
  }
  return nullptr;
}

// The era is a time, because a counter would repeat if one backup is restored twice.
void FeedWriter::begin_era() {
  const auto now_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(txn_.time_ms, 0));
  feed_.set_era(std::max(feed_.era() + 1, now_ms));
  if (feed_.complete_from() != 0) feed_.set_complete_from(feed_.next());
}

void FeedWriter::record_all() {
  if (feed_.complete_from() != 0) return;
  begin_era();
  feed_.set_complete_from(feed_.next());
}

void FeedWriter::record_matches_only() {
  feed_.clear_complete_from();
  feed_.clear_watched_until_ms();
  feed_.clear_standby_until_ms();
  feed_.clear_listened_until_ms();
}

void FeedWriter::append(pb::Change change) {
  const std::uint64_t sequence = feed_.next();
  change.set_version(version_of(change));
  change.set_era(feed_.era());
  change.set_sequence(sequence);
  change.set_time_ms(txn_.time_ms);
  change.set_log_time_ms(txn_.system.log_time_ms());
  if (txn_.has_reached(feature::kTimeline)) link_to_history(txn_.system.timeline(), feed_, change);
  for (pb::Subscription& subscription : *feed_.mutable_subscriptions()) {
    if (!is_pending(subscription, change)) continue;
    if (subscription.pending_count() == 0) subscription.set_cursor(sequence);
    subscription.set_pending_count(subscription.pending_count() + 1);
  }
  feed_.set_next(sequence + 1);
  feed_.set_bytes(feed_.bytes() + stored_bytes_of(change));
  txn_.state.view().put(kCompleted, keys::feed_change(feed_.incarnation(), sequence),
                        change.SerializeAsString());
}

// The cursor continues to the next pending event, whose age is that of the backlog.
void FeedWriter::advance(pb::Subscription& subscription, const pb::AdvanceFeed& command) {
  advance_aside(subscription, command);
  if (command.discards() && subscription.aside_count() > 0) return;  // the oldest go first
  for (std::uint64_t step = 0; step < kFeedStepRows && subscription.pending_count() > 0; ++step) {
    const std::uint64_t sequence = subscription.cursor();
    const auto change = load(sequence);
    if (!change) return;
    if (!is_pending(subscription, *change)) {
      subscription.set_cursor(sequence + 1);
    } else if (sequence >= command.cursor()) {
      return;
    } else if (const auto outcome = outcome_of(command, *change)) {
      settle(subscription, sequence, *outcome);
    } else {
      set_aside(subscription, *change);
    }
    // Here, so that trim() need not read the row again.
    if (sequence == feed_.first()) erase_if_trimmable(*change, bytes_max_of(feed_));
  }
  if (subscription.pending_count() == 0) subscription.set_cursor(feed_.next());
}

void FeedWriter::trim(std::uint64_t bytes_max, bool keeps_pending) {
  for (std::uint64_t step = 0; step < kFeedStepRows; ++step) {
    const auto oldest = feed_.first() < feed_.next() ? load(feed_.first()) : std::nullopt;
    if (!keeps_pending && must_drop_event(feed_, oldest, bytes_max) && drop_oldest_aside())
      continue;
    if (!oldest || (keeps_pending && is_pending(feed_, *oldest))) return;
    if (!erase_if_trimmable(*oldest, bytes_max)) return;
  }
}

// The record of a live bucket stays, so that no sequence number or subscription id repeats.
void FeedWriter::save() {
  auto& subscriptions = *feed_.mutable_subscriptions();
  const auto is_finished = [](const pb::Subscription& subscription) {
    return !subscription.has_rules() && backlog_of(subscription) == 0;
  };
  subscriptions.erase(std::remove_if(subscriptions.begin(), subscriptions.end(), is_finished),
                      subscriptions.end());
  if (!feed_.is_bucket_deleted()) mark_bucket();
  std::string key = keys::feed(feed_.incarnation());
  if (feed_.is_bucket_deleted() && feed_.first() == feed_.next() && subscriptions.empty())
    txn_.state.view().erase(kCompleted, std::move(key));
  else
    txn_.state.view().put(kCompleted, std::move(key), encode_record(std::move(feed_)));
}

std::optional<FeedWriter::Outcome> FeedWriter::outcome_of(const pb::AdvanceFeed& command,
                                                          const pb::Change& event) {
  const auto is_in = [&](const auto& list) {
    return std::binary_search(list.begin(), list.end(), event.sequence());
  };
  if (command.discards()) return Outcome::lost;
  if (is_in(command.rejected())) {
    // The target misses no change, so this must not raise the alert for gaps.
    const bool is_test = static_cast<ChangeKind>(event.kind()) == ChangeKind::test;
    return is_test && command.sets_aside() ? Outcome::uncounted : Outcome::rejected;
  }
  if (!command.sets_aside() || is_in(command.delivered())) return Outcome::delivered;
  return std::nullopt;
}

std::optional<pb::Change> FeedWriter::load(std::uint64_t sequence) {
  auto change = find_change(txn_.state.view(), feed_, sequence);
  if (!change)
    txn_.state.view().fail(make_error(ErrorCode::Corruption, "a row of a change feed is missing"));
  return change;
}

bool FeedWriter::erase_if_trimmable(const pb::Change& oldest, std::uint64_t bytes_max) {
  if (!is_trimmable(feed_, oldest, bytes_max, txn_.system.log_time_ms())) return false;
  const std::uint64_t sequence = oldest.sequence();
  for (pb::Subscription& subscription : *feed_.mutable_subscriptions()) {
    if (is_pending(subscription, oldest)) settle(subscription, sequence, Outcome::lost);
    subscription.set_cursor(std::max(subscription.cursor(), sequence + 1));
  }
  txn_.state.view().erase(kCompleted, keys::feed_change(feed_.incarnation(), sequence));
  feed_.set_first(sequence + 1);
  feed_.set_bytes(feed_.bytes() - stored_bytes_of(oldest));
  return true;
}

void FeedWriter::settle(pb::Subscription& subscription, std::uint64_t sequence, Outcome outcome) {
  subscription.set_cursor(sequence + 1);
  subscription.set_pending_count(subscription.pending_count() - 1);
  count(subscription, outcome);
}

void FeedWriter::count(pb::Subscription& subscription, Outcome outcome) {
  for (pb::FeedCounts* counts :
       {subscription.mutable_counts(), feed_.mutable_counts(), txn_.system.mutable_feed_totals()}) {
    switch (outcome) {
      case Outcome::uncounted: break;
      case Outcome::delivered: counts->set_delivered(counts->delivered() + 1); break;
      case Outcome::rejected:
        counts->set_rejected(counts->rejected() + 1);
        counts->set_last_rejection_ms(txn_.time_ms);
        break;
      case Outcome::lost:
        counts->set_lost(counts->lost() + 1);
        counts->set_last_loss_ms(txn_.time_ms);
        break;
    }
  }
}

// The copy lets the feed delete the event's row, and those after it.
void FeedWriter::set_aside(pb::Subscription& subscription, const pb::Change& event) {
  settle(subscription, event.sequence(), Outcome::uncounted);
  if (subscription.aside_count() == 0) subscription.set_first_aside(event.sequence());
  subscription.set_aside_count(subscription.aside_count() + 1);
  feed_.set_bytes(feed_.bytes() + stored_bytes_of(event));
  txn_.state.view().put(kCompleted, keys::aside_event(feed_, subscription, event.sequence()),
                        event.SerializeAsString());
}

void FeedWriter::advance_aside(pb::Subscription& subscription, const pb::AdvanceFeed& command) {
  StateView& view = txn_.state.view();
  for (std::uint64_t step = 0; command.discards() && step < kFeedStepRows; ++step) {
    const auto event = next_aside_event(view, feed_, subscription, 0);
    if (!event || event->sequence() >= command.cursor()) break;
    settle_aside(subscription, *event, Outcome::lost);
  }
  for (const auto* list : {&command.rejected(), &command.delivered()}) {
    for (const std::uint64_t sequence : *list) {
      if (subscription.aside_count() == 0 || sequence >= subscription.cursor()) break;
      if (const auto event = find_event(view, feed_, subscription, sequence))
        settle_aside(subscription, *event, outcome_of(command, *event).value());
    }
  }
}

void FeedWriter::settle_aside(pb::Subscription& subscription, const pb::Change& event,
                              Outcome outcome) {
  StateView& view = txn_.state.view();
  view.erase(kCompleted, keys::aside_event(feed_, subscription, event.sequence()));
  feed_.set_bytes(feed_.bytes() - stored_bytes_of(event));
  subscription.set_aside_count(subscription.aside_count() - 1);
  count(subscription, outcome);
  if (event.sequence() != subscription.first_aside()) return;
  const auto next = next_aside_event(view, feed_, subscription, event.sequence() + 1);
  subscription.set_first_aside(next ? next->sequence() : 0);
}

// False if the oldest pending event of the feed is not set aside.
bool FeedWriter::drop_oldest_aside() {
  pb::Subscription* oldest = nullptr;
  for (pb::Subscription& each : *feed_.mutable_subscriptions()) {
    if (each.aside_count() > 0 && (oldest == nullptr || each.first_aside() < oldest->first_aside()))
      oldest = &each;
  }
  if (oldest == nullptr || oldest->first_aside() > feed_.first()) return false;
  const auto event = next_aside_event(txn_.state.view(), feed_, *oldest, 0);
  if (event) settle_aside(*oldest, *event, Outcome::lost);
  return event.has_value();
}

void FeedWriter::mark_bucket() {
  const bool is_recording =
      feed_.complete_from() != 0 ||
      std::ranges::any_of(feed_.subscriptions(), &pb::Subscription::has_rules);
  auto bucket = txn_.state.find_bucket(feed_.bucket());
  if (!bucket || bucket->has_feed == is_recording) return;
  bucket->has_feed = is_recording;
  txn_.state.put_bucket(*bucket);
}

}  // namespace predastore::meta
