#include "admin/handlers/feed_options.h"

#include <utility>

#include "base/lifetime.h"
#include "base/text.h"
#include "meta/client/requests.h"
#include "meta/feed.h"

namespace predastore::admin {

bool FeedSettings::differs_from(const FeedSettings& current) const {
  return (keep_ms && *keep_ms != current.keep_ms.value_or(0)) ||
         (bytes_max && *bytes_max != current.bytes_max.value_or(0)) ||
         (refuses_when_full.has_value() &&
          *refuses_when_full != current.refuses_when_full.value_or(false));
}

Result<FeedSettings> parse_feed_settings(const api::SetBucket& request) {
  FeedSettings settings;
  if (const auto& text = request.keep_changes) {
    settings.keep_ms = static_cast<std::uint64_t>(parse_lifetime(*text).value_or(0ms).count());
    if (*settings.keep_ms < meta::kFeedWatchMs && *text != "off")
      return make_error(
          ErrorCode::InvalidArgument,
          "\"keep_changes\" must be a duration of at least 10m, such as 12h or 7d, or off");
  }
  if (const auto& text = request.backlog_limit) {
    settings.bytes_max = parse_size(*text).value_or(0);
    if (*settings.bytes_max < meta::kFeedMinBytes && *text != "default")
      return make_error(
          ErrorCode::InvalidArgument,
          "\"backlog_limit\" must be a size of at least 64KiB, such as 1GiB, or default");
  }
  if (const auto& text = request.when_full) {
    if (*text != "drop" && *text != "refuse")
      return make_error(ErrorCode::InvalidArgument, "\"when_full\" must be drop or refuse");
    settings.refuses_when_full = *text == "refuse";
  }
  return settings;
}

Task<Result<FeedSettings>> fetch_feed_settings(meta::Client& meta, Incarnation bucket,
                                               Instant deadline) {
  meta::pb::ReadFeed query;
  query.set_incarnation(bucket.value());
  PREDA_CO_TRY(const meta::pb::FeedPage page, co_await meta.fetch(std::move(query), deadline));
  const meta::pb::FeedOptions& options = page.feed().options();
  co_return FeedSettings{options.keep_ms(), options.bytes_max(), options.refuses_when_full()};
}

Task<Result<void>> store_feed_settings(meta::Client& meta, std::string bucket,
                                       FeedSettings settings, meta::WriteDeadline deadline) {
  if (settings.is_empty()) co_return Result<void>{};
  meta::pb::SetFeedOptions command;
  command.set_bucket(std::move(bucket));
  command.set_sets_keep(settings.keep_ms.has_value());
  command.set_sets_bytes_max(settings.bytes_max.has_value());
  command.set_sets_when_full(settings.refuses_when_full.has_value());
  meta::pb::FeedOptions& options = *command.mutable_options();
  options.set_keep_ms(settings.keep_ms.value_or(0));
  options.set_bytes_max(settings.bytes_max.value_or(0));
  options.set_refuses_when_full(settings.refuses_when_full.value_or(false));
  co_return co_await meta.submit(std::move(command), std::move(deadline));
}

}  // namespace predastore::admin
