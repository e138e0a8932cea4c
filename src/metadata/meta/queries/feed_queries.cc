// Apply continues during a query, so rows of the feed that it has read may be gone.
#include <algorithm>
#include <utility>

#include "meta/query_table.h"
#include "meta/state/feed_rows.h"
#include "meta/state/state.h"

namespace predastore::meta {
namespace {

constexpr std::size_t kFeedsPerPage = 100;
constexpr std::uint64_t kFeedPageBytes = std::uint64_t{1} << 20;
// A feed that drops rows stays about one row below its limit.
constexpr std::uint64_t kFeedFullMarginBytes = 4096;

std::uint64_t age_ms_of(const pb::Change& change, std::uint64_t log_time_ms, std::int64_t now_ms) {
  const auto by_log = static_cast<std::int64_t>(log_time_ms - change.log_time_ms());
  return static_cast<std::uint64_t>(std::max({std::int64_t{0}, by_log, now_ms - change.time_ms()}));
}

// Sets the fields that only answers have.
void describe_feed(StateView& view, pb::Feed& feed, std::uint64_t log_time_ms,
                   std::int64_t now_ms) {
  const std::uint64_t bytes_max = bytes_max_of(feed);
  const auto oldest = find_change(view, feed, feed.first());
  feed.set_needs_trim(is_watch_expired(feed, log_time_ms) ||
                      must_drop_event(feed, oldest, bytes_max) ||
                      (oldest && is_trimmable(feed, *oldest, bytes_max, log_time_ms)));
  // With a margin, because the log time of an idle cluster is behind.
  feed.set_needs_watch(feed.complete_from() == 0 ||
                       is_watch_expired(feed, log_time_ms + kFeedWatchMs * 3 / 2));
  const std::uint64_t margin = feed.options().refuses_when_full() ? 0 : kFeedFullMarginBytes;
  feed.set_is_full(feed.bytes() + margin > bytes_max && is_held_by_backlog(feed, oldest));
  for (pb::Subscription& subscription : *feed.mutable_subscriptions()) {
    if (backlog_of(subscription) == 0) continue;
    auto change = next_aside_event(view, feed, subscription, 0);
    if (!change) change = find_change(view, feed, subscription.cursor());
    if (change) subscription.set_oldest_age_ms(age_ms_of(*change, log_time_ms, now_ms));
  }
}

// False if the range has no event that is set aside.
bool read_aside_events(StateView& view, const pb::Subscription& subscription,
                       const pb::ReadFeed& query, pb::FeedPage& out) {
  for (std::uint64_t bytes = 0; bytes < kFeedPageBytes;) {
    auto event = next_aside_event(view, out.feed(), subscription, out.next());
    if (!event) return bytes > 0;
    if (std::cmp_greater_equal(out.changes_size(), query.changes_max())) break;
    bytes += stored_bytes_of(*event);
    out.set_next(event->sequence() + 1);
    *out.add_changes() = *std::move(event);
  }
  return true;
}

void read_listed_events(StateView& view, const pb::Subscription& subscription,
                        const pb::ReadFeed& query, pb::FeedPage& out) {
  for (const std::uint64_t sequence : query.sequences()) {
    if (auto event = find_event(view, out.feed(), subscription, sequence))
      *out.add_changes() = *std::move(event);
  }
}

}  // namespace

Result<void> answer_feed_page(State& state, const pb::ReadFeed& query, pb::FeedPage& out) {
  out.set_next(query.from());
  auto stored = find_feed(state.view(), query.incarnation());
  if (!stored) return {};
  pb::Feed& feed = *out.mutable_feed() = *std::move(stored);
  const pb::System system = state.system();
  describe_feed(state.view(), feed, system.log_time_ms(), 0);
  feed.set_needs_listener_watch(
      feature_level_from(system.feature_level()) >= feature::kAdaptiveDelivery &&
      feed.listened_until_ms() <= system.log_time_ms() + kFeedWatchMs * 3 / 2);

  std::uint64_t sequence = std::max(query.from(), feed.first());
  const pb::Subscription* filter = nullptr;
  if (query.subscription() != 0) {
    for (const pb::Subscription& subscription : feed.subscriptions()) {
      if (subscription.id() == query.subscription()) filter = &subscription;
    }
    if (filter != nullptr && !query.sequences().empty()) {
      read_listed_events(state.view(), *filter, query, out);
      return {};
    }
    if (filter != nullptr && read_aside_events(state.view(), *filter, query, out)) return {};
    const bool has_events = filter != nullptr && filter->pending_count() > 0;
    sequence = std::max(sequence, has_events ? filter->cursor() : feed.next());
  }
  std::uint64_t bytes = 0;
  for (std::uint64_t step = 0; step < kFeedStepRows && bytes < kFeedPageBytes; ++step) {
    if (std::cmp_greater_equal(out.changes_size(), query.changes_max())) break;
    auto change = find_change(state.view(), feed, sequence);
    if (!change) break;
    ++sequence;
    if (filter != nullptr && !is_pending(*filter, *change)) continue;
    bytes += stored_bytes_of(*change);
    *out.add_changes() = *std::move(change);
  }
  out.set_next(sequence);
  if (sequence == feed.next()) {
    out.set_next_digest(feed.digest());
  } else if (query.subscription() == 0) {
    const auto following = find_change(state.view(), feed, sequence);
    if (following) out.set_next_digest(following->preceding_digest());
  }
  return {};
}

Result<void> answer_feeds(State& state, const pb::ListFeeds& query, pb::FeedList& out) {
  std::vector<pb::Feed> feeds = feeds_after(state.view(), query.after(), kFeedsPerPage);
  const pb::System system = state.system();
  *out.mutable_totals() = system.feed_totals();
  out.set_is_truncated(feeds.size() == kFeedsPerPage);
  for (pb::Feed& feed : feeds) {
    describe_feed(state.view(), feed, system.log_time_ms(), query.now_ms());
    *out.add_feeds() = std::move(feed);
  }
  return {};
}

}  // namespace predastore::meta
