#include "s3/feed/feed_cursor.h"

#include <algorithm>
#include <utility>

#include "meta/client/requests.h"
#include "meta/feed.h"
#include "s3/time_slice.h"

namespace predastore::s3 {
namespace {

// Covers an election, and still lets a reader notice a shutdown during an outage.
constexpr Duration kFeedFetchTimeout = 5s;
constexpr std::uint32_t kFetchedRowsMin = 100;  // most rows may be hidden
// Bounds the response that a slow reader keeps in memory.
constexpr std::size_t kFeedPageMaxBytes = std::size_t{64} << 10;

// The feed's digest before the page's row with this index, or after its last row.
std::uint64_t history_before(const meta::pb::FeedPage& page, int index) {
  return index < page.changes_size() ? page.changes(index).preceding_digest() : page.next_digest();
}

}  // namespace

FeedCursor::FeedCursor(Call& call)
    : call_(call),
      access_(call),
      position_(events::FeedToken::of_bucket(call.bucket(), call.permit.bucket().incarnation)) {}

Task<S3Result<void>> FeedCursor::seek_to_end() {
  const Instant deadline = call_.deadline();
  PREDA_CO_TRY(meta::pb::FeedPage page, co_await fetch_rows(0, deadline));
  // Twice for the listener of a new feed: only a feed reports whether it can record details.
  for (int round = 0; round < 2 && (!page.has_feed() || needs_watch(page.feed())); ++round) {
    PREDA_CO_CHECK(co_await watch(page.feed(), deadline));
    PREDA_CO_TRY(page, co_await fetch_rows(0, deadline));
  }
  if (!page.has_feed() || page.feed().is_bucket_deleted()) co_return S3Code::NoSuchBucket;
  position_.era = page.feed().era();
  position_.sequence = page.feed().next();
  position_.history = page.feed().digest();
  co_return S3Result<void>{};
}

S3Result<void> FeedCursor::seek(std::string_view token) {
  const std::optional<events::FeedToken> decoded = events::decode_token(token);
  if (!decoded)
    return invalid_argument(
        "The token is not valid. Pass the token of the previous response, or omit the parameter "
        "to get the current one.",
        "token", "");
  if (decoded->bucket_hash != position_.bucket_hash)
    return invalid_argument("The token belongs to another bucket.", "token", token);
  if (decoded->incarnation_hash != position_.incarnation_hash) return S3Code::ChangesExpired;
  position_ = *decoded;
  return {};
}

Task<S3Result<FeedCursor::Changes>> FeedCursor::fetch(std::uint32_t count_max) {
  Clock& clock = call_.services.env.clock;
  const Instant deadline = clock.now() + kFeedFetchTimeout;
  feed_.Clear();  // so that pause() waits after an error
  const std::uint32_t row_count = std::max(count_max, kFetchedRowsMin);
  PREDA_CO_TRY(meta::pb::FeedPage page, co_await fetch_rows(row_count, deadline));
  const bool has_gap = !meta::can_resume(page.feed(), position_.era, position_.sequence) ||
                       (position_.history != 0 && position_.history != history_before(page, 0));
  // Decided after the read, so that no row is newer than the decision. A gap may mean that the
  // bucket was just deleted.
  const Freshness freshness = has_gap ? Freshness::current : Freshness::cached;
  PREDA_CO_CHECK(co_await access_.renew(freshness, deadline));
  if (has_gap) co_return S3Code::ChangesExpired;
  if (needs_watch(page.feed())) {
    PREDA_CO_CHECK(co_await watch(page.feed(), deadline));
  }
  feed_ = std::move(*page.mutable_feed());

  Changes visible;
  std::size_t page_bytes = 0;
  TimeSlice slice{clock};
  position_.history = history_before(page, 0);
  for (int index = 0; index < page.changes_size(); ++index) {
    meta::pb::Change& change = *page.mutable_changes(index);
    if (visible.size() >= count_max || page_bytes >= kFeedPageMaxBytes) break;
    if (slice.is_over()) co_await slice.pause();
    position_.sequence = change.sequence() + 1;
    position_.history = history_before(page, index + 1);
    if (!access_.redact(change)) continue;
    page_bytes += access_.is_listener() ? change.ByteSizeLong() : change.key().size();
    visible.push_back(change);  // a move would keep the memory of the cleared fields
  }
  if (!visible.empty()) backoff_.reset();
  co_return visible;
}

Task<void> FeedCursor::pause() {
  const Duration delay = has_more() ? Duration{1ms} : backoff_.next();
  co_await sleep_for(call_.services.env.clock, delay);
}

Task<S3Result<meta::pb::FeedPage>> FeedCursor::fetch_rows(std::uint32_t count_max,
                                                          Instant deadline) {
  const Incarnation incarnation = call_.permit.bucket().incarnation;
  PREDA_CO_CHECK(call_.permit.confirm(incarnation));  // the query cannot reach another bucket
  meta::pb::ReadFeed query;
  query.set_incarnation(incarnation.value());
  query.set_from(position_.sequence);
  query.set_changes_max(count_max);
  co_return as_s3(co_await call_.buckets().fetch(std::move(query), deadline));
}

bool FeedCursor::needs_watch(const meta::pb::Feed& feed) const {
  return feed.needs_watch() || (access_.is_listener() && feed.needs_listener_watch());
}

Task<S3Result<void>> FeedCursor::watch(const meta::pb::Feed& feed, Instant deadline) {
  meta::pb::WatchFeed command;
  command.set_bucket(call_.bucket());
  command.set_is_for_listener(access_.is_listener() && feed.needs_listener_watch());
  meta::WriteDeadline until{deadline};
  until.incarnation = call_.permit.bucket().incarnation;
  co_return as_s3(co_await call_.buckets().submit(std::move(command), std::move(until)));
}

}  // namespace predastore::s3
