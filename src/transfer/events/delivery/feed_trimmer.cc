#include "events/delivery/feed_trimmer.h"

#include <algorithm>

#include "meta/client/requests.h"

namespace predastore::notify {
namespace {

constexpr Duration kTrimTimeout = 5s;
constexpr Duration kTrimPause = 50ms;  // leaves the log to clients

bool starts_with_pending_event(const meta::pb::Feed& feed) {
  return std::ranges::any_of(feed.subscriptions(), [&](const meta::pb::Subscription& each) {
    return each.pending_count() > 0 && each.cursor() <= feed.first();
  });
}

std::uint64_t limit_for(const meta::pb::FeedList& list, std::uint64_t total_max_bytes) {
  std::vector<std::uint64_t> sizes_bytes;
  for (const meta::pb::Feed& feed : list.feeds()) {
    if (meta::has_default_limits(feed)) sizes_bytes.push_back(feed.bytes());
  }
  return fair_feed_limit(std::move(sizes_bytes), total_max_bytes);
}

}  // namespace

std::uint64_t fair_feed_limit(std::vector<std::uint64_t> sizes_bytes,
                              std::uint64_t total_max_bytes) {
  std::ranges::sort(sizes_bytes);
  std::uint64_t left_bytes = total_max_bytes;
  for (std::size_t i = 0; i < sizes_bytes.size(); ++i) {
    const std::uint64_t share_bytes = left_bytes / (sizes_bytes.size() - i);
    if (sizes_bytes[i] > share_bytes) return std::max<std::uint64_t>(share_bytes, 1);
    left_bytes -= sizes_bytes[i];
  }
  return 0;
}

FeedTrimmer::FeedTrimmer(Clock& clock, meta::Client& meta, std::function<bool()> is_leader,
                         std::uint64_t total_max_bytes)
    : PeriodicTask(clock, {.name = "feed-trim", .interval = 30s}),
      clock_(clock),
      meta_(meta),
      is_leader_(std::move(is_leader)),
      total_max_bytes_(total_max_bytes) {}

// Expired rows go first, then those that only readers need. Pending events are dropped only if the
// backlogs alone exceed the total.
Task<Result<void>> FeedTrimmer::run_once() {
  PREDA_CO_TRY(auto list, co_await meta::fetch_feeds(meta_, clock_.now() + kTrimTimeout));
  for (meta::pb::Feed& feed : *list.mutable_feeds()) {
    PREDA_CO_CHECK(co_await trim(&feed, 0, Pending::drop));  // only above the feed's own limit
  }
  // Backlogs may exceed their share, which leaves less for the readers.
  for (std::uint64_t share_bytes = limit_for(list, total_max_bytes_);
       share_bytes > 0 && limit_for(list, total_max_bytes_) != 0; share_bytes /= 2) {
    for (meta::pb::Feed& feed : *list.mutable_feeds()) {
      if (starts_with_pending_event(feed)) continue;
      PREDA_CO_CHECK(co_await trim(&feed, share_bytes, Pending::keep));
    }
  }
  if (limit_for(list, total_max_bytes_) == 0) co_return Result<void>{};
  // Backlogs may have been delivered meanwhile.
  PREDA_CO_TRY(list, co_await meta::fetch_feeds(meta_, clock_.now() + kTrimTimeout));
  const std::uint64_t bytes_max = limit_for(list, total_max_bytes_);
  for (meta::pb::Feed& feed : *list.mutable_feeds()) {
    PREDA_CO_CHECK(co_await trim(&feed, bytes_max, Pending::drop));
  }
  co_return Result<void>{};
}

// Updates `feed`. It ends after a partial step, because a busy feed always has rows that expire.
Task<Result<void>> FeedTrimmer::trim(meta::pb::Feed* feed, std::uint64_t bytes_max,
                                     Pending pending) {
  meta::pb::TrimFeed command;
  command.set_incarnation(feed->incarnation());
  command.set_bytes_max(bytes_max);
  command.set_keeps_pending(pending == Pending::keep);
  meta::pb::ReadFeed query;
  query.set_incarnation(feed->incarnation());
  for (;;) {
    const bool is_too_large =
        bytes_max != 0 && meta::has_default_limits(*feed) && feed->bytes() > bytes_max;
    if (!feed->needs_trim() && !is_too_large) break;
    if (is_stopping() || !is_leader_()) co_return ErrorCode::Cancelled;
    const meta::WriteDeadline deadline{clock_.now() + kTrimTimeout};
    PREDA_CO_CHECK(co_await meta_.submit(command, deadline));
    PREDA_CO_TRY(const auto page, co_await meta_.fetch(query, deadline.at));
    const bool was_full_step =
        page.feed().first() >= feed->first() + meta::kFeedStepRows ||
        page.feed().counts().lost() >= feed->counts().lost() + meta::kFeedStepRows;
    *feed = page.feed();
    if (!was_full_step) break;
    (void)co_await sleep_for(kTrimPause);
  }
  co_return Result<void>{};
}

}  // namespace predastore::notify
