#pragma once

#include "admin/health.h"
#include "meta/feed.h"

namespace predastore::features {

// Appends the subscriptions of the feed.
void describe_subscriptions(const meta::pb::Feed& feed, std::vector<admin::api::Subscription>& out);
// Adds the counts, and keeps the oldest age and the error that has lasted longest.
void add_delivery(admin::api::DeliveryState& sum, const admin::api::DeliveryState& part);

// All findings are warnings: the outage of a target must not hold up restarts or upgrades.
admin::FeatureHealth judge_notifications(const meta::pb::FeedList& list, std::int64_t now_ms);
// Needs one small query in a cluster without feeds.
Task<Result<admin::FeatureHealth>> check_notifications(meta::Client* meta, Instant deadline);

}  // namespace predastore::features
