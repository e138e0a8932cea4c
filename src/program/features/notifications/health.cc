#include "features/notifications/health.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "meta/feed.pb.h"

namespace predastore::features {
namespace {

using admin::api::DeliveryState;

constexpr std::uint64_t kDelayWarningMs = std::uint64_t{5} * 60 * 1000;
constexpr std::int64_t kGapWarningMs = std::int64_t{24} * 60 * 60 * 1000;

constexpr cluster::Advice kDeliveryAdvice{
    "notifications_failing",
    "Check the target. Its events are kept and retried until the bucket's backlog is full.",
    "target test NAME"};
constexpr cluster::Advice kFullFeedAdvice{
    "notifications_full",
    "Repair the target, raise the limit with `predastore bucket set`, or discard the backlog.",
    "target ls"};
constexpr cluster::Advice kGapAdvice{
    "notifications_gap",
    "Compare the consumer's state with a listing of the bucket. This warning ends after a day.",
    "target ls"};

void set_event_counts(DeliveryState& state, const meta::pb::FeedCounts& counts) {
  state.delivered = counts.delivered();
  state.rejected = counts.rejected();
  state.lost = counts.lost();
  const std::int64_t gap_ms = std::max(counts.last_loss_ms(), counts.last_rejection_ms());
  if (gap_ms != 0) state.last_gap_ms = gap_ms;
}

// "bucket a and 2 more", or empty if no feed matches.
std::string buckets_where(const meta::pb::FeedList& list, const auto& matches) {
  const auto count = std::ranges::count_if(list.feeds(), matches);
  if (count == 0) return {};
  const std::string first = "bucket " + std::ranges::find_if(list.feeds(), matches)->bucket();
  return count == 1 ? first : fmt::format("{} and {} more", first, count - 1);
}

void report_target(admin::FeatureHealth& health, const std::string& name,
                   const DeliveryState& state) {
  if (state.last_error) {
    health.add_warning(kDeliveryAdvice,
                       fmt::format("delivery to target {} is failing: {}", name, *state.last_error),
                       {.resource = name});
  } else if (state.oldest_age_ms >= kDelayWarningMs) {
    health.add_warning(kDeliveryAdvice,
                       fmt::format("delivery to target {} is {} minutes behind", name,
                                   state.oldest_age_ms / 60'000),
                       {.resource = name});
  }
  const admin::MetricsPage::Labels labels{{"target", name}};
  health.metrics.gauge("predastore_notification_pending_events",
                       "Events that the target has not acknowledged yet.", state.pending, labels);
  health.metrics.gauge("predastore_notification_oldest_event_age_seconds",
                       "Age of the target's oldest pending event.",
                       static_cast<double>(state.oldest_age_ms) / 1000, labels);
  health.metrics.gauge("predastore_notification_target_failing",
                       "1 while deliveries to the target fail.", state.last_error ? 1 : 0, labels);
}

bool receives_events(const meta::pb::Feed& feed) {
  return !feed.is_bucket_deleted() &&
         std::ranges::any_of(feed.subscriptions(), &meta::pb::Subscription::has_rules);
}

void report_full_feeds(admin::FeatureHealth& health, const meta::pb::FeedList& list) {
  for (const bool refuses : {true, false}) {
    const std::string buckets = buckets_where(list, [refuses](const meta::pb::Feed& feed) {
      return feed.is_full() && receives_events(feed) &&
             feed.options().refuses_when_full() == refuses;
    });
    if (buckets.empty()) continue;
    health.add_warning(
        kFullFeedAdvice,
        fmt::format("the event backlog of {} is full, so {}", buckets,
                    refuses ? "writes are rejected" : "new events replace the oldest ones"),
        {.resource = buckets});
  }
}

void report_gaps(admin::FeatureHealth& health, const meta::pb::FeedList& list,
                 std::int64_t now_ms) {
  const auto report = [&](auto time_of, std::string_view outcome) {
    const auto is_recent = [&](const meta::pb::FeedCounts& counts) {
      const std::int64_t time_ms = (counts.*time_of)();
      return time_ms != 0 && now_ms - time_ms < kGapWarningMs;
    };
    if (!is_recent(list.totals())) return;
    std::string buckets =
        buckets_where(list, [&](const meta::pb::Feed& feed) { return is_recent(feed.counts()); });
    if (buckets.empty()) buckets = "a deleted bucket";
    health.add_warning(kGapAdvice,
                       fmt::format("events of {} were {} in the last 24 hours", buckets, outcome),
                       {.resource = buckets});
  };
  report(&meta::pb::FeedCounts::last_loss_ms, "lost or discarded");
  report(&meta::pb::FeedCounts::last_rejection_ms, "rejected by a target");
}

}  // namespace

void describe_subscriptions(const meta::pb::Feed& feed,
                            std::vector<admin::api::Subscription>& out) {
  for (const meta::pb::Subscription& stored : feed.subscriptions()) {
    admin::api::Subscription& body = out.emplace_back();
    body.bucket = feed.bucket();
    body.target = stored.target();
    body.has_rules = stored.has_rules();
    body.bucket_deleted = feed.is_bucket_deleted();
    body.full = feed.is_full();
    body.refuses_when_full = feed.options().refuses_when_full();
    body.pending = meta::backlog_of(stored);
    body.oldest_age_ms = stored.oldest_age_ms();
    set_event_counts(body, stored.counts());
    if (stored.last_error().empty()) continue;
    // A target's response can be any bytes, and apply may have cut it within a character.
    body.last_error = stored.last_error();
    std::ranges::replace_if(
        *body.last_error, [](unsigned char c) { return c < ' ' || c >= 0x7f; }, '?');
    body.failing_since_ms = stored.failing_since_ms();
  }
}

void add_delivery(DeliveryState& sum, const DeliveryState& part) {
  sum.pending += part.pending;
  sum.delivered += part.delivered;
  sum.rejected += part.rejected;
  sum.lost += part.lost;
  sum.oldest_age_ms = std::max(sum.oldest_age_ms, part.oldest_age_ms);
  sum.last_gap_ms = std::max(sum.last_gap_ms, part.last_gap_ms);
  if (part.last_error && (!sum.last_error || part.failing_since_ms < sum.failing_since_ms)) {
    sum.last_error = part.last_error;
    sum.failing_since_ms = part.failing_since_ms;
  }
}

admin::FeatureHealth judge_notifications(const meta::pb::FeedList& list, std::int64_t now_ms) {
  admin::api::NotificationStatus total;
  std::vector<admin::api::Subscription> subscriptions;
  std::uint64_t feed_bytes = 0;
  for (const meta::pb::Feed& feed : list.feeds()) {
    describe_subscriptions(feed, subscriptions);
    feed_bytes += feed.bytes();
    if (feed.is_full() && receives_events(feed)) ++total.full_buckets;
  }
  std::map<std::string, DeliveryState> targets;
  for (const admin::api::Subscription& subscription : subscriptions) {
    add_delivery(targets[subscription.target], subscription);
    add_delivery(total, subscription);
  }
  total.subscriptions = subscriptions.size();
  // The counts of a subscription end with it, so only the totals can be counters.
  set_event_counts(total, list.totals());

  admin::FeatureHealth health;
  report_full_feeds(health, list);
  for (const auto& [name, state] : targets) report_target(health, name, state);
  report_gaps(health, list, now_ms);
  health.metrics.counter("predastore_notification_delivered_events_total",
                         "Events that targets have acknowledged.", total.delivered);
  health.metrics.counter("predastore_notification_rejected_events_total",
                         "Events that targets have rejected permanently.", total.rejected);
  health.metrics.counter("predastore_notification_lost_events_total",
                         "Events dropped from a full backlog, or discarded by an operator.",
                         total.lost);
  health.metrics.gauge("predastore_notification_full_buckets",
                       "Buckets whose event backlog has reached its limit.", total.full_buckets);
  health.metrics.gauge("predastore_change_feed_bytes",
                       "Size of all change feeds, including pending events.", feed_bytes);
  if (total.subscriptions + total.delivered + total.rejected + total.lost > 0)
    health.describe = [total](admin::api::Status& status) { status.notifications = total; };
  return health;
}

Task<Result<admin::FeatureHealth>> check_notifications(meta::Client* meta, Instant deadline) {
  const auto list = co_await meta::fetch_feeds(*meta, deadline);
  if (!list) co_return list.error();
  co_return judge_notifications(*list, meta->wall_now().time_since_epoch().count());
}

}  // namespace predastore::features
