#include "features/notifications/health.h"

#include <gtest/gtest.h>

#include "meta/feed.pb.h"

namespace predastore::features {
namespace {

std::string notification_warnings(const meta::pb::FeedList& list, std::int64_t now_ms = 0) {
  std::string texts;
  for (const cluster::Problem& finding : judge_notifications(list, now_ms).problems) {
    EXPECT_TRUE(finding.is_warning());
    texts += finding.text + ";";
  }
  return texts;
}

TEST(NotificationHealth, reports_a_delay_even_without_an_error) {
  meta::pb::FeedList list;
  EXPECT_FALSE(judge_notifications(list, 0).describe);
  meta::pb::Subscription& subscription = *list.add_feeds()->add_subscriptions();
  subscription.set_target("app");
  subscription.set_oldest_age_ms(299'999);
  EXPECT_EQ(notification_warnings(list), "");
  subscription.set_oldest_age_ms(300'000);
  EXPECT_EQ(notification_warnings(list), "delivery to target app is 5 minutes behind;");
  subscription.set_last_error("cut \xc3");
  EXPECT_EQ(notification_warnings(list), "delivery to target app is failing: cut ?;");
}

TEST(NotificationHealth, reports_the_consequence_of_a_full_backlog) {
  meta::pb::FeedList list;
  for (const char* name : {"a", "b", "c"}) {
    meta::pb::Feed& feed = *list.add_feeds();
    feed.set_bucket(name);
    feed.set_is_full(true);
    feed.add_subscriptions()->set_has_rules(true);
  }
  list.mutable_feeds(1)->mutable_options()->set_refuses_when_full(true);
  EXPECT_EQ(notification_warnings(list),
            "the event backlog of bucket b is full, so writes are rejected;the event backlog of "
            "bucket a and 1 more is full, so new events replace the oldest ones;");

  list.mutable_feeds(0)->set_is_bucket_deleted(true);
  list.mutable_feeds(1)->mutable_subscriptions(0)->set_has_rules(false);
  EXPECT_EQ(notification_warnings(list),
            "the event backlog of bucket c is full, so new events replace the oldest ones;");
}

TEST(NotificationHealth, a_gap_outlives_its_feed_and_warns_for_a_day) {
  meta::pb::FeedList list;
  list.mutable_totals()->set_lost(3);
  list.mutable_totals()->set_last_loss_ms(1);
  EXPECT_EQ(notification_warnings(list, 86'400'000),
            "events of a deleted bucket were lost or discarded in the last 24 hours;");
  EXPECT_EQ(notification_warnings(list, 86'400'001), "");
  admin::api::Status status;
  judge_notifications(list, 86'400'001).describe(status);
  EXPECT_EQ(status.notifications->lost, 3U);
}

}  // namespace
}  // namespace predastore::features
