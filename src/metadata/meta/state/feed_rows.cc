#include "meta/state/feed_rows.h"

#include <algorithm>
#include <utility>

namespace predastore::meta {
namespace {

constexpr const char* kFeedPrefix = "f";
constexpr std::uint64_t kChangeKeyBytes = 17;

}  // namespace

std::string keys::feed(std::uint64_t incarnation) { return kFeedPrefix + be64(incarnation); }

std::string keys::feed_rules(std::uint64_t incarnation) { return 'g' + be64(incarnation); }

std::string keys::feed_change(std::uint64_t incarnation, std::uint64_t sequence) {
  return 'h' + be64(incarnation) + be64(sequence);
}

std::string keys::aside_event(const pb::Feed& feed, const pb::Subscription& subscription,
                              std::uint64_t sequence) {
  return feed_rules(feed.incarnation()) + be64(subscription.id()) + be64(sequence);
}

std::optional<pb::Feed> find_feed(StateView& view, std::uint64_t incarnation) {
  return view.get_record<pb::Feed>(kCompleted, keys::feed(incarnation));
}

std::vector<pb::Feed> feeds_after(StateView& view, std::uint64_t incarnation,
                                  std::size_t count_max) {
  std::vector<pb::Feed> feeds;
  const std::string end = keys::after_prefix(kFeedPrefix);
  Cursor cursor{view, kCompleted, end};
  for (cursor.seek(keys::feed(incarnation) + '\0');
       cursor.valid_within(kFeedPrefix) && feeds.size() < count_max; cursor.next()) {
    if (auto feed = view.decode<pb::Feed>(cursor.value())) feeds.push_back(*std::move(feed));
  }
  return feeds;
}

std::optional<pb::Change> find_change(StateView& view, const pb::Feed& feed,
                                      std::uint64_t sequence) {
  if (sequence < feed.first() || sequence >= feed.next()) return std::nullopt;
  return view.get_record<pb::Change>(kCompleted, keys::feed_change(feed.incarnation(), sequence));
}

// In this order, because apply may set the event aside during a query.
std::optional<pb::Change> find_event(StateView& view, const pb::Feed& feed,
                                     const pb::Subscription& subscription, std::uint64_t sequence) {
  auto change = find_change(view, feed, sequence);
  if (change && is_pending(subscription, *change)) return change;
  return view.get_record<pb::Change>(kCompleted, keys::aside_event(feed, subscription, sequence));
}

std::optional<pb::Change> next_aside_event(StateView& view, const pb::Feed& feed,
                                           const pb::Subscription& subscription,
                                           std::uint64_t sequence) {
  if (subscription.aside_count() == 0 || sequence >= subscription.cursor()) return std::nullopt;
  const std::string end = keys::aside_event(feed, subscription, subscription.cursor());
  Cursor cursor{view, kCompleted, end};
  cursor.seek(
      keys::aside_event(feed, subscription, std::max(sequence, subscription.first_aside())));
  if (!cursor.valid() || cursor.key() >= end) return std::nullopt;
  return view.decode<pb::Change>(cursor.value());
}

std::uint64_t stored_bytes_of(const pb::Change& change) {
  return kChangeKeyBytes + change.ByteSizeLong();
}

bool is_pending(const pb::Subscription& subscription, const pb::Change& change) {
  return change.sequence() >= subscription.cursor() &&
         std::ranges::any_of(change.matches(), [&](const pb::FeedMatch& match) {
           return match.subscription() == subscription.id();
         });
}

bool is_pending(const pb::Feed& feed, const pb::Change& change) {
  return std::ranges::any_of(feed.subscriptions(), [&](const pb::Subscription& subscription) {
    return is_pending(subscription, change);
  });
}

bool is_watch_expired(const pb::Feed& feed, std::uint64_t log_time_ms) {
  return feed.complete_from() != 0 && feed.options().keep_ms() == 0 &&
         feed.watched_until_ms() <= log_time_ms;
}

bool is_trimmable(const pb::Feed& feed, const pb::Change& oldest, std::uint64_t bytes_max,
                  std::uint64_t log_time_ms) {
  const bool is_over_limit = feed.bytes() > bytes_max;
  if (is_pending(feed, oldest)) return is_over_limit && !feed.options().refuses_when_full();
  if (is_over_limit || !can_resume(feed, oldest.era(), oldest.sequence())) return true;
  const std::uint64_t age_ms = log_time_ms - std::min(log_time_ms, oldest.log_time_ms());
  const bool has_standby = feed.standby_until_ms() > log_time_ms;
  return age_ms >= std::max(feed.options().keep_ms(), has_standby ? kStandbyKeepMs : kFeedWatchMs);
}

bool is_held_by_backlog(const pb::Feed& feed, const std::optional<pb::Change>& oldest) {
  if (oldest) return is_pending(feed, *oldest);
  return std::ranges::any_of(feed.subscriptions(), &pb::Subscription::aside_count);
}

bool must_drop_event(const pb::Feed& feed, const std::optional<pb::Change>& oldest,
                     std::uint64_t bytes_max) {
  return feed.bytes() > bytes_max && !feed.options().refuses_when_full() &&
         is_held_by_backlog(feed, oldest);
}

bool refuses_events(StateView& view, const pb::Feed& feed) {
  if (!feed.options().refuses_when_full() || feed.bytes() <= bytes_max_of(feed)) return false;
  return is_held_by_backlog(feed, find_change(view, feed, feed.first()));
}

}  // namespace predastore::meta
