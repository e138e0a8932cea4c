#include <algorithm>
#include <utility>

#include "base/parse.h"
#include "base/utf8.h"
#include "events/change_list.h"
#include "events/message.h"
#include "s3/feed/feed_cursor.h"
#include "s3/feed/feed_readers.h"
#include "s3wire/dates.h"

namespace predastore::s3 {
namespace {

struct ChangesQuery {
  Duration wait{};
  std::uint32_t count_max = events::kListedChangesMax;
};

S3Result<ChangesQuery> parse_changes_query(const Query& query) {
  constexpr std::uint32_t kWaitMaxSeconds = 60;
  ChangesQuery parsed;
  if (!is_utf8(query.get("prefix")))
    return invalid_argument("The value is not UTF-8.", "prefix", "");
  if (const std::string* text = query.find("wait")) {
    const auto seconds = parse_integer<std::uint32_t>(*text);
    if (!seconds || *seconds > kWaitMaxSeconds)
      return invalid_argument("wait must be a number of seconds from 0 to 60.", "wait", *text);
    parsed.wait = std::chrono::seconds{*seconds};
  }
  if (const std::string* text = query.find("max-changes")) {
    const auto count = parse_integer<std::uint32_t>(*text);
    if (!count || *count == 0)
      return invalid_argument("max-changes must be a positive number.", "max-changes", *text);
    parsed.count_max = std::min(*count, events::kListedChangesMax);
  }
  return parsed;
}

events::ListedChange listed_change(const meta::pb::Change& change) {
  const auto kind = static_cast<meta::ChangeKind>(change.kind());
  events::ListedChange listed{std::string{events::event_name(kind)}, to_valid_utf8(change.key()),
                              events::sequencer_of(change), iso8601(change.time_ms())};
  if (!change.version_id().empty()) listed.version_id = to_valid_utf8(change.version_id());
  if (change.is_delete_marker()) {
    listed.is_delete_marker = true;
  } else if (kind != meta::ChangeKind::removal && kind != meta::ChangeKind::expiration) {
    listed.size = change.size_bytes();
    listed.etag = to_valid_utf8(change.etag());
  }
  return listed;
}

Task<S3Result<FeedCursor::Changes>> poll_changes(Call& call, FeedCursor& cursor,
                                                 ChangesQuery query) {
  const Clock& clock = call.services.env.clock;
  const Instant ends = clock.now() + query.wait;
  while (true) {
    PREDA_CO_TRY(FeedCursor::Changes changes, co_await cursor.fetch(query.count_max));
    if (!changes.empty() || clock.now() >= ends) co_return changes;
    co_await cursor.pause();
    if (call.feed_readers->is_stopped() || call.exchange.is_given_up()) co_return changes;
  }
}

}  // namespace

Task<S3Result<Reply>> list_changes(Call& call) {
  PREDA_CO_CHECK(check_feed_request(call));
  PREDA_CO_TRY(const ChangesQuery query, parse_changes_query(call.query));
  FeedCursor cursor{call};
  events::ChangeList list;
  if (const std::string* token = call.query.find("token")) {
    PREDA_CO_CHECK(cursor.seek(*token));
    PREDA_CO_TRY(const auto changes, co_await poll_changes(call, cursor, query));
    for (const meta::pb::Change& change : changes) list.changes.push_back(listed_change(change));
  } else {
    PREDA_CO_CHECK(co_await cursor.seek_to_end());
  }
  list.token = cursor.token();
  list.is_truncated = cursor.has_more();
  Reply reply;
  reply.headers.add("Content-Type", "application/json");
  reply.headers.add("Cache-Control", "no-store");
  reply.body = encode_json(list) + '\n';
  co_return reply;
}

}  // namespace predastore::s3
