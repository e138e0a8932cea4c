#include "meta/feed.h"

#include <algorithm>
#include <utility>

#include "meta/client/requests.h"

namespace predastore::meta {

std::uint64_t bytes_max_of(const pb::Feed& feed) {
  return feed.options().bytes_max() != 0 ? feed.options().bytes_max() : kFeedDefaultBytes;
}

bool has_default_limits(const pb::Feed& feed) {
  return feed.options().bytes_max() == 0 && !feed.options().refuses_when_full();
}

bool can_resume(const pb::Feed& feed, std::uint64_t era, std::uint64_t sequence) {
  return feed.complete_from() != 0 && era == feed.era() && sequence <= feed.next() &&
         sequence >= std::max(feed.first(), feed.complete_from());
}

std::uint64_t backlog_of(const pb::Subscription& subscription) {
  return subscription.pending_count() + subscription.aside_count();
}

std::uint64_t backlog_start_of(const pb::Subscription& subscription) {
  return subscription.aside_count() > 0 ? subscription.first_aside() : subscription.cursor();
}

Task<Result<pb::FeedList>> fetch_feeds(Client& meta, Instant deadline) {
  pb::FeedList all;
  for (bool has_more = true; has_more;) {
    pb::ListFeeds query;
    query.set_now_ms(meta.wall_now().time_since_epoch().count());
    if (!all.feeds().empty()) query.set_after(all.feeds().rbegin()->incarnation());
    PREDA_CO_TRY(pb::FeedList page, co_await meta.fetch(std::move(query), deadline));
    for (pb::Feed& feed : *page.mutable_feeds()) *all.add_feeds() = std::move(feed);
    *all.mutable_totals() = page.totals();
    has_more = page.is_truncated();
  }
  co_return all;
}

}  // namespace predastore::meta
