#pragma once

#include <string>
#include <vector>

#include "env/backoff.h"
#include "events/token.h"
#include "meta/feed.pb.h"
#include "s3/feed/reader_access.h"

namespace predastore::s3 {

// One request's position in the change feed of its bucket. It keeps the feed recording.
class FeedCursor {
 public:
  using Changes = std::vector<meta::pb::Change>;

  explicit FeedCursor(Call& call);

  Task<S3Result<void>> seek_to_end();
  S3Result<void> seek(std::string_view token);

  // The next changes that the caller may see; possibly none, even before the end. ChangesExpired
  // after a gap. An error leaves the position unchanged.
  Task<S3Result<Changes>> fetch(std::uint32_t count_max);
  // Waits before the next fetch, unless the feed has more rows.
  Task<void> pause();

  std::string token() const { return events::encode_token(position_); }
  bool has_more() const { return position_.sequence < feed_.next(); }
  const meta::pb::Feed& feed() const { return feed_; }

 private:
  Task<S3Result<meta::pb::FeedPage>> fetch_rows(std::uint32_t count_max, Instant deadline);
  bool needs_watch(const meta::pb::Feed& feed) const;
  Task<S3Result<void>> watch(const meta::pb::Feed& feed, Instant deadline);

  Call& call_;
  ReaderAccess access_;
  events::FeedToken position_;
  meta::pb::Feed feed_;
  Backoff backoff_{20ms, 250ms};
};

}  // namespace predastore::s3
