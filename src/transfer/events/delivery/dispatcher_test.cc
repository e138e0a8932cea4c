#include "events/delivery/dispatcher.h"

#include <gtest/gtest.h>

#include <boost/json/parse.hpp>

#include "env/testing/fakes.h"
#include "events/delivery/feed_trimmer.h"
#include "events/delivery/testing/fake_webhook.h"
#include "events/target.h"
#include "meta/client/requests.h"
#include "meta/testing/test_meta.h"
#include "meta/testing/test_objects.h"

namespace predastore::notify {
namespace {

// Real metadata in virtual time. The bucket "b" sends its events to the target "hook".
// The wall time of a TestClock stands still.
class SettableWallClock final : public Clock {
 public:
  explicit SettableWallClock(Clock& timers) : timers_(timers) {}
  Instant now() const override { return timers_.now(); }
  WallTime wall_now() const override { return wall_; }
  TimerId call_at(Instant when, std::function<void()> callback) override {
    return timers_.call_at(when, std::move(callback));
  }
  void cancel(TimerId id) override { timers_.cancel(id); }
  void set_wall(WallTime wall) { wall_ = wall; }

 private:
  Clock& timers_;
  WallTime wall_{};
};

class DispatcherTest : public ::testing::Test {
 protected:
  using Keys = std::vector<std::string>;
  static constexpr const char* kAccount = "111111111111";
  static constexpr std::uint64_t kTotalBytes = 1 << 20;

  DispatcherTest() {
    tasks_.spawn(meta_.open());
    EXPECT_TRUE(world_.run(tasks_.join()));
    meta_.state().on_feed_change(std::bind_front(&Dispatcher::on_feed_change, &dispatcher_));
    tasks_.spawn(dispatcher_.run());
    tasks_.spawn(trimmer_.run());
    define({});
    subscribe("b");
    world_.run_for(2s);
  }
  ~DispatcherTest() override {
    dispatcher_.stop();
    trimmer_.stop();
    EXPECT_TRUE(world_.run(tasks_.join()));
    world_.run_for(1h);
  }

  Instant soon() const { return world_.clock.now() + 10s; }
  void submit(auto command) { ASSERT_TRUE(world_.run(service_.submit(command, soon()))); }
  void define(events::Target target) {
    if (target.name.empty()) target.name = "hook";
    if (target.url.empty()) target.url = "http://" + target.name + "/";
    if (target.accounts.empty()) target.accounts = {kAccount};
    ASSERT_TRUE(world_.run(events::kTarget.put(service_, target, soon(), target.name)));
  }
  void subscribe(const std::string& name, const Keys& targets = {"hook"}, bool is_tested = false) {
    BucketRecord bucket;
    bucket.name = name;
    bucket.owner = kAccount;
    bucket.rs = {2, 1};
    ASSERT_TRUE(world_.run(service_.create_bucket(bucket, soon())));
    meta::pb::SetFeedRules command;
    command.set_bucket(name);
    for (const std::string& target : targets) {
      meta::pb::FeedRule& rule = *command.add_rules();
      rule.set_target(target);
      if (is_tested) command.add_tested_targets(target);
      rule.set_kinds(meta::kind_bit(meta::ChangeKind::put));
    }
    submit(command);
  }
  void put(const std::string& key, const std::string& bucket = "b") {
    const auto context = world_.run(service_.write_context(bucket, soon())).value();
    ASSERT_TRUE(world_.run(service_.put_object(objects_.put(bucket, key, 1, context), soon())));
  }
  void put_many(int count, const std::string& prefix, const std::string& bucket = "b") {
    for (int i = 0; i < count; ++i) put(prefix + std::to_string(i), bucket);
  }
  void use_one_worker(Duration work) {
    hook_.delay = [this, work, free_at = Instant{}]() mutable {
      free_at = std::max(free_at, world_.clock.now()) + work;
      return free_at - world_.clock.now();
    };
  }
  void fail_bad_keys(unsigned status) {
    hook_.status_for = [status](const std::string& body) {
      return body.find(R"("key":"bad)") != std::string::npos ? status : 200;
    };
  }

  meta::pb::Feed feed(const std::string& bucket = "b") {
    const auto list = world_.run(meta::fetch_feeds(service_, soon())).value();
    return *std::ranges::find(list.feeds(), bucket, &meta::pb::Feed::bucket);
  }
  meta::pb::Subscription stored() { return feed().subscriptions(0); }
  void expect_held(const std::string& error) {
    world_.run_for(10s);
    EXPECT_NE(stored().last_error().find(error), std::string::npos) << stored().last_error();
    EXPECT_GT(meta::backlog_of(stored()), 0U);
  }
  // All keys that the target "hook" has accepted, after `time` has passed.
  Keys accepted_after(Duration time) {
    world_.clock.call_at(world_.clock.now() + time, [] {});
    world_.run_for(time);
    Keys keys;
    for (const FakeWebhook::Request& request : hook_.requests) {
      if (request.status != 200) continue;
      const boost::json::value message = boost::json::parse(request.body);
      for (const auto& record : message.at("Records").as_array())
        keys.emplace_back(record.at_pointer("/s3/object/key").as_string().c_str());
    }
    return keys;
  }

  fakes::TestWorld world_;
  SettableWallClock clock_{world_.clock};
  fakes::TestDisk disk_;
  fakes::TestFiles files_{disk_};
  outbound::FakeNetwork network_;
  Environment env_{
      world_.loop.get_executor(), clock_, world_.random, files_, world_.blocking, &network_};
  FakeWebhook hook_{network_, env_.executor, env_.clock, "hook"};
  FakeWebhook other_{network_, env_.executor, env_.clock, "other"};
  meta::TestMeta meta_{env_};
  meta::MetaService& service_ = meta_.service();
  meta::TestObjects objects_;
  bool is_leader_ = true;
  int scan_count_ = 0;
  Dispatcher dispatcher_{env_, service_, [this] { return is_leader_; },
                         [this](Instant deadline) {
                           ++scan_count_;
                           return meta::fetch_feeds(service_, deadline);
                         }};
  FeedTrimmer trimmer_{env_.clock, service_, [] { return true; }, kTotalBytes};
  TaskGroup tasks_{env_.executor, env_.clock};
};

TEST_F(DispatcherTest, an_event_is_sent_immediately_and_an_idle_feed_causes_no_writes) {
  put("k");
  EXPECT_EQ(accepted_after(5ms), Keys{"k"});
  EXPECT_EQ(stored().counts().delivered(), 1U);
  const std::size_t entry_count = meta_.replica().log.size();
  scan_count_ = 0;
  EXPECT_EQ(accepted_after(5min), Keys{"k"});
  EXPECT_EQ(meta_.replica().log.size(), entry_count);
  EXPECT_LE(scan_count_, 6);
}

TEST_F(DispatcherTest, only_the_leader_sends) {
  is_leader_ = false;
  put("k");
  EXPECT_EQ(accepted_after(10s), Keys{});
  is_leader_ = true;
  EXPECT_EQ(accepted_after(2s), Keys{"k"});
}

TEST_F(DispatcherTest, a_former_leader_stores_no_progress) {
  hook_.delay = [] { return 100ms; };
  put("k");
  accepted_after(50ms);
  is_leader_ = false;
  EXPECT_EQ(accepted_after(10s), Keys{"k"});
  EXPECT_EQ(stored().pending_count(), 1U);
}

TEST_F(DispatcherTest, a_hanging_probe_does_not_delay_another_bucket) {
  define({.timeout_seconds = 15});
  subscribe("c");
  hook_.delay = [] { return 1min; };
  put_many(5, "k");
  world_.run_for(20s);
  hook_.delay = [] { return 0s; };
  put("other", "c");
  EXPECT_EQ(std::ranges::count(accepted_after(50ms), "other"), 1);
}

TEST_F(DispatcherTest, a_target_that_is_down_gets_a_probe_every_30_seconds) {
  hook_.respond_with(503);
  put_many(100, "k");
  expect_held("HTTP 503");
  world_.run_for(2min);
  hook_.requests.clear();
  const std::size_t entry_count = meta_.replica().log.size();
  world_.run_for(5min);
  EXPECT_EQ(hook_.requests.size(), 10U);
  EXPECT_EQ(meta_.replica().log.size(), entry_count);
  hook_.respond_with(200);
  EXPECT_EQ(accepted_after(32s).size(), 100U);
  EXPECT_EQ(stored().last_error(), "");
}

TEST_F(DispatcherTest, a_failing_event_delays_no_other_key_and_can_be_discarded) {
  fail_bad_keys(500);
  put("bad");
  world_.run_for(5min);
  put_many(4200, "k");  // more than one command can acknowledge
  EXPECT_EQ(accepted_after(1s).size(), 4200U);
  expect_held("HTTP 500");
  meta::pb::AdvanceFeed discard;
  discard.set_incarnation(feed().incarnation());
  discard.set_subscription(stored().id());
  discard.set_cursor(meta::backlog_start_of(stored()) + 1);
  discard.set_discards(true);
  submit(discard);
  hook_.respond_with(200);
  EXPECT_EQ(accepted_after(1min).size(), 4200U);
  EXPECT_EQ(stored().counts().delivered(), 4200U);
  EXPECT_EQ(stored().last_error(), "");
}

TEST_F(DispatcherTest, a_busy_failing_key_is_set_aside_and_a_new_leader_repeats_no_other) {
  fail_bad_keys(500);
  for (int i = 0; i < 2100; ++i) put("bad");  // more than a window
  put_many(20, "k");
  EXPECT_EQ(accepted_after(10s).size(), 20U);
  EXPECT_EQ(stored().aside_count(), 2100U);
  EXPECT_EQ(stored().counts().delivered(), 20U);
  is_leader_ = false;
  world_.run_for(5s);
  is_leader_ = true;
  put("later");
  EXPECT_EQ(accepted_after(10s).size(), 21U);
  hook_.requests.clear();
  hook_.respond_with(200);
  EXPECT_EQ(accepted_after(1min), Keys(2100, "bad"));
  EXPECT_TRUE(std::ranges::is_sorted(hook_.requests, {}, [](const FakeWebhook::Request& each) {
    return each.headers.get("webhook-id");
  }));
  EXPECT_EQ(feed().bytes(), 0U);
  EXPECT_EQ(stored().last_error(), "");
}

TEST_F(DispatcherTest, a_failing_test_event_is_dropped_without_a_gap) {
  hook_.status_for = [](const std::string& body) {
    return body.find("Records") == std::string::npos ? 500U : 200U;
  };
  for (const char* bucket : {"busy", "idle"}) subscribe(bucket, {"hook"}, true);
  put("k", "busy");
  EXPECT_EQ(accepted_after(10s), Keys{"k"});
  EXPECT_EQ(feed("busy").bytes(), 0U);
  EXPECT_GT(feed("idle").bytes(), 0U);
  clock_.set_wall(WallTime{61min});
  world_.run_for(2min);
  EXPECT_EQ(feed("idle").bytes(), 0U);
  EXPECT_EQ(feed("busy").counts().rejected() + feed("idle").counts().rejected(), 0U);
}

TEST_F(DispatcherTest, a_receiver_with_one_worker_gets_each_event_once) {
  define({.timeout_seconds = 15});
  use_one_worker(1s);
  put_many(200, "k");
  EXPECT_EQ(accepted_after(210s).size(), 200U);
  EXPECT_EQ(stored().counts().delivered(), 200U);
}

TEST_F(DispatcherTest, delivery_recovers_when_a_fast_receiver_becomes_slow) {
  define({.timeout_seconds = 15});
  put_many(100, "fast");
  world_.run_for(5s);
  use_one_worker(1s);
  put_many(100, "slow");
  EXPECT_LE(accepted_after(4min).size(), 240U);
  EXPECT_EQ(stored().counts().delivered(), 200U);
}

TEST_F(DispatcherTest, by_default_a_receiver_that_works_for_a_minute_gets_each_event_once) {
  use_one_worker(61s);
  put_many(12, "k");
  EXPECT_EQ(accepted_after(15min).size(), 12U);
  EXPECT_EQ(stored().counts().delivered(), 12U);
  EXPECT_EQ(stored().last_error(), "");
}

TEST_F(DispatcherTest, concurrency_and_timeout_are_settings) {
  define({.concurrency = 2, .timeout_seconds = 120});
  hook_.delay = [] { return 20s; };
  put_many(10, "k");
  EXPECT_EQ(accepted_after(70s).size(), 6U);
  EXPECT_EQ(stored().counts().delivered(), 6U);
}

TEST_F(DispatcherTest, retry_after_pauses_the_target) {
  hook_.respond_with(429);
  hook_.response_headers.add("retry-after", "100");
  put("k");
  expect_held("retry after 100 s");
  hook_.respond_with(200);
  put("other");
  EXPECT_EQ(accepted_after(85s), Keys{});
  EXPECT_EQ(accepted_after(10s).size(), 2U);
}

TEST_F(DispatcherTest, many_failing_events_stop_neither_other_buckets_nor_later_keys) {
  fail_bad_keys(500);
  subscribe("c");
  put_many(200, "bad");
  world_.run_for(2min);
  put("other", "c");
  EXPECT_EQ(accepted_after(50ms), Keys{"other"});
  world_.run_for(2min);
  put("later");
  EXPECT_EQ(accepted_after(91s), (Keys{"other", "later"}));
}

TEST_F(DispatcherTest, a_backlog_does_not_delay_another_bucket) {
  subscribe("c");
  world_.run_for(1s);
  hook_.delay = [] { return 100ms; };
  put_many(300, "k");
  world_.run_for(50ms);
  put("other", "c");
  const Keys keys = accepted_after(300ms);
  EXPECT_LT(keys.size(), 150U);
  EXPECT_EQ(std::ranges::count(keys, "other"), 1);
}

TEST_F(DispatcherTest, a_hanging_target_delays_no_other_and_reports_a_timeout) {
  other_.delay = [] { return 1min; };
  define({.name = "other", .timeout_seconds = 15});
  subscribe("c", {"other", "hook"});
  put_many(50, "k", "c");
  EXPECT_EQ(accepted_after(1s).size(), 50U);
  world_.run_for(20s);
  EXPECT_EQ(feed("c").subscriptions(0).last_error(), "the webhook timed out after 15 s");
}

TEST_F(DispatcherTest, a_rejected_batch_loses_only_the_event_that_caused_it) {
  define({.batch = 10});
  fail_bad_keys(413);
  put_many(25, "k");
  put("bad");
  EXPECT_EQ(accepted_after(2s).size(), 25U);
  EXPECT_LT(hook_.requests.size(), 15U);
  EXPECT_EQ(stored().counts().rejected(), 1U);
  EXPECT_EQ(stored().counts().delivered(), 25U);
}

TEST_F(DispatcherTest, a_changed_target_is_tried_without_the_backoff) {
  define({.url = "http://mistyped/"});
  put("k");
  world_.run_for(55s);
  define({});
  EXPECT_EQ(accepted_after(3s), Keys{"k"});
}

TEST_F(DispatcherTest, events_are_held_while_the_target_is_unusable) {
  put("before");
  world_.run_for(5s);
  define({.accounts = {"222222222222"}});
  put("k");
  expect_held("does not allow");
  ASSERT_TRUE(world_.run(events::kTarget.clear(service_, soon(), "hook")));
  expect_held("does not exist");
  ASSERT_TRUE(world_.run(service_.put_setting(events::kTarget.key("hook"), "?", soon())));
  expect_held("cannot be decoded");
  EXPECT_EQ(hook_.requests.size(), 1U);
  define({});
  EXPECT_EQ(accepted_after(3s), (Keys{"before", "k"}));
}

TEST_F(DispatcherTest, a_recreated_bucket_waits_for_the_events_of_the_deleted_one) {
  fail_bad_keys(500);
  put("bad");
  ASSERT_TRUE(world_.run(service_.delete_objects("b", Keys{"bad"}, {}, soon())));
  ASSERT_TRUE(world_.run(service_.delete_bucket("b", soon())));
  subscribe("b");
  put("new");
  EXPECT_EQ(accepted_after(1min), Keys{});
  hook_.respond_with(200);
  EXPECT_EQ(accepted_after(35s), (Keys{"bad", "new"}));
}

TEST_F(DispatcherTest, a_small_backlog_limit_loses_nothing_while_the_target_keeps_up) {
  meta::pb::SetFeedOptions limit;
  limit.set_bucket("b");
  limit.set_sets_bytes_max(true);
  limit.mutable_options()->set_bytes_max(meta::kFeedMinBytes);
  submit(limit);
  for (int round = 0; round < 15; ++round) {
    put_many(10, std::string(1000, 'k'));
    accepted_after(20ms);
  }
  world_.run_for(2s);
  EXPECT_EQ(stored().counts().delivered(), 150U);
}

TEST_F(DispatcherTest, the_limit_of_all_feeds_trims_the_largest) {
  hook_.set_reachable(false);
  subscribe("c");
  put_many(900, std::string(1000, 'k'));
  put_many(200, std::string(1000, 'k'), "c");
  world_.run_for(1min);
  EXPECT_LT(kTotalBytes - (feed().bytes() + feed("c").bytes()), 2000U);
  EXPECT_EQ(feed("c").counts().lost(), 0U);
  hook_.set_reachable(true);
  const std::size_t delivered = accepted_after(35s).size();
  EXPECT_EQ(delivered + feed().counts().lost(), 1100U);
}

TEST_F(DispatcherTest, rows_for_readers_displace_no_pending_event) {
  subscribe("c");
  meta::pb::WatchFeed watch;
  watch.set_bucket("c");
  submit(watch);
  put_many(400, std::string(1000, 'k'), "c");
  world_.run_for(3s);
  hook_.set_reachable(false);
  put("pending", "c");
  put_many(800, std::string(1000, 'k'));
  world_.run_for(1min);
  EXPECT_LE(feed().bytes() + feed("c").bytes(), kTotalBytes);
  EXPECT_EQ(feed().counts().lost() + feed("c").counts().lost(), 0U);
}

TEST_F(DispatcherTest, the_rows_of_an_expired_watch_are_deleted) {
  subscribe("c", {});
  meta::pb::WatchFeed watch;
  watch.set_bucket("c");
  submit(watch);
  put("k", "c");
  for (int minute = 0; minute < 25; ++minute) {
    if (minute == 9) {
      EXPECT_GT(feed("c").bytes(), 0U);
    }
    world_.run_for(1min);
    put("advances-the-log-time");
  }
  EXPECT_EQ(feed("c").bytes(), 0U);
  EXPECT_EQ(feed("c").complete_from(), 0U);
}

TEST(FairFeedLimit, leaves_small_feeds_alone) {
  EXPECT_EQ(fair_feed_limit({}, 100), 0U);
  EXPECT_EQ(fair_feed_limit({90, 10}, 100), 0U);
  EXPECT_EQ(fair_feed_limit({90, 10, 50}, 100), 45U);
}

}  // namespace
}  // namespace predastore::notify
