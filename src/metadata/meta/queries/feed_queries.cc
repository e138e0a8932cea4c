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
                      (oldest && is_trimmable(feed, *oldest, bytes_max, log_time_ms)));
  // With a margin, because the log time of an idle cluster is behind.
  feed.set_needs_watch(feed.complete_from() == 0 ||
                       is_watch_expired(feed, log_time_ms + kFeedWatchMs * 3 / 2));
  const std::uint64_t margin = feed.options().refuses_when_full() ? 0 : kFeedFullMarginBytes;
  feed.set_is_full(feed.bytes() + margin > bytes_max && oldest && is_pending(feed, *oldest));
  for (pb::Subscription& subscription : *feed.mutable_subscriptions()) {
    if (subscription.pending_count() == 0) continue;
    if (const auto change = find_change(view, feed, subscription.cursor()))
      subscription.set_oldest_age_ms(age_ms_of(*change, log_time_ms, now_ms));
  }
}

}  // namespace

Result<void> answer_feed_page(State& state, const pb::ReadFeed& query, pb::FeedPage& out) {
  out.set_next(query.from());
  auto stored = find_feed(state.view(), query.incarnation());
  if (!stored) return {};
  pb::Feed& feed = *out.mutable_feed() = *std::move(stored);
  describe_feed(state.view(), feed, state.system().log_time_ms(), 0);

  std::uint64_t sequence = std::max(query.from(), feed.first());
  const pb::Subscription* filter = nullptr;
  if (query.subscription() != 0) {
    for (const pb::Subscription& subscription : feed.subscriptions()) {
      if (subscription.id() == query.subscription()) filter = &subscription;
    }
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
