#include "meta/feed.h"

#include <gmock/gmock.h>

#include <map>
#include <random>

#include "base/reason.h"
#include "meta/client/requests.h"
#include "meta/state/feed_rows.h"
#include "meta/testing/versions_fixture.h"

namespace predastore::meta {
namespace {

using ::testing::ElementsAre;
using ::testing::Pair;

class MetaFeed : public VersionsFixture {
 protected:
  static pb::FeedRule rule(const std::string& target, const std::string& prefix = {},
                           const std::string& suffix = {}, ChangeKinds kinds = ~ChangeKinds{0}) {
    pb::FeedRule made;
    made.set_id("rule-" + prefix);
    made.set_target(target);
    made.set_kinds(kinds);
    made.set_prefix(prefix);
    made.set_suffix(suffix);
    return made;
  }
  void set_rules(const std::vector<pb::FeedRule>& rules, const std::string& tested = {}) {
    pb::SetFeedRules command;
    command.set_bucket("b");
    command.mutable_rules()->Add(rules.begin(), rules.end());
    command.add_tested_targets(tested);
    run(meta_.submit(command, kNever)).value();
  }
  Result<void> set_options(std::uint64_t bytes_max, bool refuses, std::uint64_t keep_ms = 0) {
    pb::SetFeedOptions command;
    command.set_bucket("b");
    command.mutable_options()->set_bytes_max(bytes_max);
    command.mutable_options()->set_refuses_when_full(refuses);
    command.mutable_options()->set_keep_ms(keep_ms);
    command.set_sets_bytes_max(true);
    command.set_sets_when_full(true);
    command.set_sets_keep(true);
    return run(meta_.submit(command, kNever));
  }
  void watch(const std::string& bucket = "b") {
    pb::WatchFeed command;
    command.set_bucket(bucket);
    run(meta_.submit(command, kNever)).value();
  }
  Result<void> advance(std::uint32_t subscription, std::uint64_t cursor,
                       pb::AdvanceFeed command = {}) {
    command.set_incarnation(incarnation_);
    command.set_subscription(subscription);
    command.set_cursor(cursor);
    return run(meta_.submit(command, kNever));
  }
  void deliver_only(const std::vector<std::uint64_t>& sequences, std::uint32_t subscription = 1) {
    pb::AdvanceFeed command;
    command.set_sets_aside(true);
    command.mutable_delivered()->Add(sequences.begin(), sequences.end());
    advance(subscription, feed().next(), command).value();
  }
  void trim(std::uint64_t bytes_max = 0) {
    pb::TrimFeed command;
    command.set_incarnation(incarnation_);
    command.set_bytes_max(bytes_max);
    run(meta_.submit(command, kNever)).value();
  }
  pb::FeedPage read(std::uint32_t subscription = 0, std::uint32_t changes_max = 1000) {
    pb::ReadFeed query;
    query.set_incarnation(incarnation_);
    query.set_subscription(subscription);
    query.set_changes_max(changes_max);
    return run(meta_.fetch(query, kNever)).value();
  }
  std::vector<std::pair<ChangeKind, std::string>> events(std::uint32_t subscription = 0) {
    std::vector<std::pair<ChangeKind, std::string>> found;
    const pb::FeedPage page = read(subscription);
    for (const pb::Change& change : page.changes())
      found.emplace_back(static_cast<ChangeKind>(change.kind()), change.key());
    return found;
  }
  pb::Feed feed() { return read(0, 0).feed(); }
  bool resumes(const pb::Feed& seen) { return can_resume(feed(), seen.era(), seen.next()); }
  bool is_recording() { return run(meta_.get_bucket("b", kNever))->has_feed; }
  // About 60 changes with this key fill the smallest feed.
  static std::string long_key(char letter = 'k') { return std::string{}.append(1000, letter); }

  const std::uint64_t incarnation_ = run(meta_.get_bucket("b", kNever))->incarnation.value();
};

TEST_F(MetaFeed, a_bucket_without_rules_or_readers_stores_nothing) {
  set_rules({});
  put("k").value();
  EXPECT_FALSE(is_recording());
  EXPECT_EQ(meta_.stored_count(kCompleted), 0u);
}

TEST_F(MetaFeed, each_change_has_one_row_and_a_rejected_one_has_none) {
  set_rules({rule("t")});
  put("a").value();
  Precondition only_new;
  only_new.if_none_match_any = true;
  EXPECT_FALSE(put("a", 1, {}, only_new));
  erase("absent");
  const CompleteUpload complete = upload_parts("m", 3);
  const ObjectRecord assembled = run(meta_.complete_upload(complete, kNever)).value();
  run(meta_.complete_upload(complete, kNever)).value();  // a client's retry
  pb::RenameObject rename;
  rename.set_bucket("b");
  rename.set_source("a");
  rename.set_key("m");
  run(meta_.submit(rename, kNever)).value();

  EXPECT_THAT(events(1),
              ElementsAre(Pair(ChangeKind::put, "a"), Pair(ChangeKind::multipart_upload, "m"),
                          Pair(ChangeKind::copy, "m"), Pair(ChangeKind::removal, "a")));
  EXPECT_EQ(read().changes(1).size_bytes(), 300u);
  EXPECT_EQ(read().changes(1).etag(), assembled.etag);
}

TEST_F(MetaFeed, a_command_that_fails_midway_leaves_no_row) {
  Precondition first_only;
  first_only.if_match = put("a").value().etag;
  set_rules({rule("t")});
  EXPECT_FALSE(run(meta_.delete_objects("b", {"a", "absent"}, first_only, kNever)));
  put("z").value();
  EXPECT_THAT(events(), ElementsAre(Pair(ChangeKind::put, "z")));
}

TEST_F(MetaFeed, rows_name_the_version_and_the_cause) {
  set_versioning(Versioning::enabled).value();
  set_rules({rule("t")});
  WriteDeadline deadline{kNever};
  deadline.cause = std::make_shared<Cause>(Cause{Cause::Operation::post, "uploader", "::1", "id"});
  const auto stored = run(meta_.put_object(objects_.put("b", "k", 1, context()), deadline)).value();
  const std::string marker = erase("k").version_id;
  erase("k", marker);

  EXPECT_THAT(events(),
              ElementsAre(Pair(ChangeKind::post, "k"), Pair(ChangeKind::delete_marker, "k"),
                          Pair(ChangeKind::removal, "k")));
  const pb::FeedPage page = read();
  EXPECT_EQ(page.changes(0).version_id(), stored.version_id);
  EXPECT_EQ(page.changes(0).cause().principal(), "uploader");
  EXPECT_EQ(page.changes(2).version_id(), marker);
  EXPECT_TRUE(page.changes(2).is_delete_marker());
}

TEST_F(MetaFeed, rows_tell_whether_the_listing_of_objects_changes) {
  set_versioning(Versioning::enabled).value();
  const std::string oldest = put("k").value().version_id;
  put("k").value();
  watch();
  erase("k", oldest);
  const std::string marker = erase("k").version_id;
  erase("k", erase("k").version_id);
  erase("k", marker);
  std::vector<bool> flags;
  const pb::FeedPage page = read();
  for (const pb::Change& change : page.changes()) flags.push_back(change.is_history_only());
  EXPECT_THAT(flags, ElementsAre(true, false, true, true, false));
}

TEST_F(MetaFeed, a_target_gets_each_matching_change_once) {
  set_rules({rule("t", "a b/", ".jpg", kind_bit(ChangeKind::put)), rule("t", "a b/x", ".jpg"),
             rule("u", "z")});
  for (const char* key : {"a b/x.jpg", "a+b/x.jpg", "a b/x.png", "a b/y.jpg", "z"})
    put(key).value();
  erase("a b/y.jpg");
  EXPECT_THAT(events(1),
              ElementsAre(Pair(ChangeKind::put, "a b/x.jpg"), Pair(ChangeKind::put, "a b/y.jpg")));
  EXPECT_THAT(events(2), ElementsAre(Pair(ChangeKind::put, "z")));
  EXPECT_EQ(read().changes_size(), 3);
  EXPECT_EQ(read().changes(0).matches_size(), 1);
}

TEST_F(MetaFeed, only_a_new_subscription_gets_a_test_event) {
  set_rules({rule("t")}, "t");
  set_rules({rule("t", "p")}, "t");
  EXPECT_THAT(events(1), ElementsAre(Pair(ChangeKind::test, "")));
  run(meta_.delete_bucket("b", kNever)).value();
  EXPECT_EQ(meta_.stored_count(kCompleted), 0u);
}

TEST_F(MetaFeed, repeated_and_late_progress_is_counted_once) {
  set_rules({rule("t")});
  for (const char* key : {"a", "b", "c"}) put(key).value();
  meta_.pass(5000);
  pb::AdvanceFeed report;
  report.add_rejected(2);
  report.set_last_error("connection refused");
  for (const std::uint64_t cursor : {3u, 3u, 2u}) advance(1, cursor, report).value();
  EXPECT_FALSE(advance(1, 5));

  const pb::Subscription state = feed().subscriptions(0);
  EXPECT_EQ(state.counts().delivered(), 1u);
  EXPECT_EQ(state.counts().rejected(), 1u);
  EXPECT_EQ(state.pending_count(), 1u);
  EXPECT_EQ(state.oldest_age_ms(), 5000u);
  EXPECT_EQ(state.last_error(), "connection refused");
  EXPECT_THAT(events(), ElementsAre(Pair(ChangeKind::put, "c")));
}

TEST_F(MetaFeed, pending_events_outlive_their_rule_and_their_bucket) {
  set_rules({rule("t")});
  put("k").value();
  set_rules({});
  EXPECT_FALSE(is_recording());
  erase("k");
  run(meta_.delete_bucket("b", kNever)).value();
  trim();
  EXPECT_THAT(events(1), ElementsAre(Pair(ChangeKind::put, "k")));
  advance(1, 2).value();
  EXPECT_EQ(meta_.stored_count(kCompleted), 0u);
  EXPECT_EQ(run(fetch_feeds(meta_, kNever))->totals().delivered(), 1u);
}

TEST_F(MetaFeed, a_full_feed_counts_what_the_slow_target_loses) {
  set_rules({rule("slow"), rule("fast")});
  set_options(kFeedMinBytes, false).value();
  watch();
  const pb::Feed start = feed();
  for (std::uint64_t sequence = 1; sequence <= 100; ++sequence) {
    put(long_key()).value();
    advance(2, sequence + 1).value();
  }
  const pb::Feed full = feed();
  EXPECT_TRUE(full.is_full());
  EXPECT_LE(full.bytes(), kFeedMinBytes);
  EXPECT_EQ(full.subscriptions(0).counts().lost() + events(1).size(), 100u);
  EXPECT_EQ(full.subscriptions(1).counts().lost(), 0u);
  EXPECT_FALSE(resumes(start));
}

TEST_F(MetaFeed, a_refusing_feed_rejects_only_writes_with_events) {
  set_rules({rule("t", "k")});
  set_options(kFeedMinBytes, true).value();
  watch();
  while (!feed().is_full()) put(long_key()).value();
  const pb::Feed full = feed();
  EXPECT_EQ(reason_of(put("k")), Reason::feed_full);
  EXPECT_FALSE(get("k"));
  EXPECT_TRUE(resumes(full));

  put("other").value();
  watch();
  EXPECT_FALSE(resumes(full));
  trim(1);
  EXPECT_EQ(feed().bytes(), full.bytes());
  advance(1, full.next()).value();
  EXPECT_TRUE(put("k"));
  EXPECT_EQ(feed().counts().lost(), 0u);
}

TEST_F(MetaFeed, a_reader_does_not_displace_a_pending_event) {
  set_rules({rule("t", "event")});
  set_options(kFeedMinBytes, false).value();
  for (int i = 0; i < 200; ++i) {
    watch();
    put(i % 50 == 49 ? "event" : long_key()).value();
  }
  EXPECT_EQ(events(1).size(), 4u);
  EXPECT_FALSE(feed().is_full());
}

TEST_F(MetaFeed, a_lower_limit_does_not_drop_events_but_the_total_limit_does) {
  set_rules({rule("t")});
  while (feed().bytes() <= kFeedMinBytes) put(long_key()).value();
  EXPECT_FALSE(set_options(kFeedMinBytes, false));
  trim();
  EXPECT_EQ(feed().counts().lost(), 0u);
  trim(kFeedMinBytes);
  EXPECT_EQ(feed().counts().lost(), 1u);
}

TEST_F(MetaFeed, a_token_does_not_survive_unrecorded_changes) {
  watch();
  const pb::Feed seen = feed();
  EXPECT_FALSE(seen.needs_watch());
  meta_.pass(kFeedWatchMs);
  trim();
  EXPECT_TRUE(feed().needs_watch());
  EXPECT_TRUE(resumes(seen));
  meta_.pass(kFeedWatchMs);
  trim();
  EXPECT_FALSE(is_recording());
  put("missed").value();
  watch();
  EXPECT_FALSE(resumes(seen));
  EXPECT_TRUE(resumes(feed()));
}

TEST_F(MetaFeed, the_position_of_a_standby_lasts_a_week) {
  pb::WatchFeed command;
  command.set_bucket("b");
  command.set_is_for_standby(true);
  run(meta_.submit(command, kNever)).value();
  const pb::Feed seen = feed();
  const ObjectRecord stored = put("k").value();
  watch();  // another reader does not shorten it
  meta_.pass(kStandbyKeepMs - 1);
  trim();
  ASSERT_TRUE(resumes(seen));
  EXPECT_EQ(read().changes(0).last_modified_ms(), stored.last_modified_ms);
  meta_.pass(kTestDayMs + 1);
  trim();
  EXPECT_FALSE(is_recording());
}

TEST_F(MetaFeed, retention_ignores_a_wrong_clock) {
  set_options(0, false, kTestDayMs).value();
  const pb::Feed seen = feed();
  put("k").value();
  meta_.clock_error_ms = 30 * kTestDayMs;
  meta_.pass(kTestDayMs - 1);
  trim();
  EXPECT_TRUE(resumes(seen));
  meta_.pass(1);
  put("later").value();
  EXPECT_TRUE(feed().needs_trim());
  trim();
  EXPECT_THAT(events(), ElementsAre(Pair(ChangeKind::put, "later")));
  EXPECT_FALSE(resumes(seen));
}

TEST_F(MetaFeed, a_recovery_ends_tokens_and_keeps_events) {
  set_rules({rule("t")});
  watch();
  put("before").value();
  const pb::Feed seen = feed();
  run(meta_.submit(pb::Recover{}, kNever)).value();
  put("after").value();
  trim();
  EXPECT_FALSE(resumes(seen));
  const pb::FeedPage page = read(1);
  ASSERT_EQ(page.changes_size(), 2);
  EXPECT_LT(page.changes(0).era(), page.changes(1).era());
}

TEST_F(MetaFeed, imported_versions_reach_readers_but_no_target) {
  set_rules({rule("t")});
  watch();
  pb::BeginImport begin;
  begin.set_bucket("b");
  begin.set_spec("spec");
  begin.set_progress("progress");
  run(meta_.submit(begin, kNever)).value();
  WriteDeadline as_importer{kNever};
  as_importer.import_epoch = run(meta_.get_bucket("b", kNever))->import_epoch;
  run(meta_.import_version(objects_.put("b", "k", 100, context()), as_importer)).value();
  EXPECT_THAT(events(), ElementsAre(Pair(ChangeKind::imported, "k")));
  EXPECT_THAT(events(1), ElementsAre());
}

TEST_F(MetaFeed, events_that_are_set_aside_hold_no_rows_and_outlive_their_bucket) {
  set_rules({rule("t")});
  for (const char* key : {"a", "b"}) {
    put(key).value();
    erase(key);
  }
  for (int repeat = 0; repeat < 2; ++repeat) deliver_only({3, 4});
  EXPECT_EQ(feed().first(), feed().next());
  EXPECT_EQ(feed().counts().delivered(), 2u);
  run(meta_.delete_bucket("b", kNever)).value();
  EXPECT_THAT(events(1), ElementsAre(Pair(ChangeKind::put, "a"), Pair(ChangeKind::removal, "a")));
  pb::AdvanceFeed discard;
  discard.set_discards(true);
  advance(1, 2, discard).value();
  EXPECT_EQ(feed().counts().lost(), 1u);
  EXPECT_EQ(backlog_start_of(feed().subscriptions(0)), 2u);
  deliver_only({2});
  EXPECT_EQ(meta_.stored_count(kCompleted), 0u);
}

TEST_F(MetaFeed, events_that_are_set_aside_count_towards_the_limit) {
  set_rules({rule("t")});
  set_options(kFeedMinBytes, true).value();
  std::uint64_t count = 0;
  for (; count < 100 && put(long_key()); ++count) deliver_only({});
  EXPECT_LT(count, 100u);
  EXPECT_TRUE(feed().is_full());
  EXPECT_EQ(events(1).size(), count);
  set_options(kFeedMinBytes, false).value();
  put(long_key()).value();
  const pb::Subscription state = feed().subscriptions(0);
  EXPECT_LE(feed().bytes(), kFeedMinBytes);
  EXPECT_EQ(backlog_of(state) + state.counts().lost(), count + 1);
  EXPECT_EQ(backlog_start_of(state), state.counts().lost() + 1);
}

TEST_F(MetaFeed, a_filter_can_have_wildcards) {
  pb::FeedRule pattern = rule("t", "u*/media/", ".*");
  pattern.set_has_wildcards(true);
  set_rules({pattern});
  for (const char* key : {"u1/media/a.b", "u.1/media/a", "xu/media/a.b", "u/a.b", "u/media/."})
    put(key).value();
  EXPECT_THAT(events(1), ElementsAre(Pair(ChangeKind::put, "u1/media/a.b"),
                                     Pair(ChangeKind::put, "u/media/.")));
}

TEST_F(MetaFeed, rows_without_a_match_have_details_only_for_a_listener) {
  watch();
  put("before").value();
  EXPECT_TRUE(feed().needs_listener_watch());
  pb::WatchFeed command;
  command.set_bucket("b");
  command.set_is_for_listener(true);
  run(meta_.submit(command, kNever)).value();
  put("after").value();
  EXPECT_FALSE(feed().needs_listener_watch());
  EXPECT_FALSE(read().changes(0).has_details());
  EXPECT_TRUE(read().changes(1).has_details());
}

TEST_F(MetaFeed, all_feeds_are_listed) {
  for (int i = 0; i < 101; ++i) {
    BucketRecord bucket;
    bucket.name = std::to_string(i);
    run(meta_.create_bucket(bucket, kNever)).value();
    watch(bucket.name);
  }
  EXPECT_EQ(run(fetch_feeds(meta_, kNever))->feeds_size(), 101);
}

TEST_F(MetaFeed, counters_agree_with_rows_under_random_commands_and_crashes) {
  std::mt19937 random{58};
  set_rules({rule("t", "a"), rule("u", "b")});
  set_options(kFeedMinBytes, false).value();
  std::map<std::uint32_t, std::uint64_t> matched;
  for (int step = 0; step < 600; ++step) {
    const auto choice = random() % 100;
    const auto id = static_cast<std::uint32_t>(1 + random() % 3);  // 3 has no rule
    if (choice < 85) {
      if (put(long_key(static_cast<char>('a' + id - 1)))) ++matched[id];
    } else if (choice < 91) {
      advance(id, feed().next() - random() % std::min<std::uint64_t>(feed().next(), 80)).value();
    } else if (choice < 94) {
      set_options(kFeedMinBytes, id == 1).value();
    } else if (choice < 96) {
      watch();
    } else if (choice < 99) {
      meta_.pass(kFeedWatchMs);
      trim();
    } else {
      run(meta_.crash(id));
    }
    const pb::FeedPage page = read();
    std::uint64_t bytes = 0;
    for (const pb::Change& change : page.changes()) bytes += stored_bytes_of(change);
    ASSERT_EQ(page.feed().bytes(), bytes) << step;
    for (const pb::Subscription& state : page.feed().subscriptions()) {
      ASSERT_EQ(state.pending_count(), events(state.id()).size()) << step;
      ASSERT_EQ(state.pending_count() + state.counts().delivered() + state.counts().lost(),
                matched[state.id()])
          << step;
    }
  }
  EXPECT_GT(feed().counts().lost(), 0u);
  EXPECT_GT(feed().counts().delivered(), 0u);
}

}  // namespace
}  // namespace predastore::meta
