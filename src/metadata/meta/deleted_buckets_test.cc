// Buckets that are deleted while they have a trash, and their restore.
#include <gmock/gmock.h>

#include "base/reason.h"
#include "meta/client/requests.h"
#include "meta/feed.h"
#include "meta/lifecycle.h"
#include "meta/replication.h"
#include "meta/settings.h"
#include "meta/testing/meta_fixture.h"
#include "meta/trash.h"

namespace predastore::meta {
namespace {

using ::testing::ElementsAre;

class DeletedBuckets : public MetaTest {
 protected:
  DeletedBuckets() { set_period(kDayMs); }

  void set_period(std::int64_t keep_ms) {
    BucketOptions options;
    options.bucket = "b";
    options.keep_deleted_ms = keep_ms;
    bucket_ = run(service().set_bucket_options(options, soon())).value();
  }
  void set_document(const std::string& name, const std::string& value) {
    run(service().set_bucket_document({"b", name, value, std::nullopt}, soon())).value();
  }
  // Returns the reserved name.
  std::string delete_bucket() {
    run(service().delete_bucket("b", soon())).value();
    return "b@" + std::to_string(bucket_.incarnation.value());
  }
  std::string delete_with_an_object() {
    put("key", 1000).value();
    erase("key").value();
    return delete_bucket();
  }
  pb::BucketDocuments stored_documents(const std::string& bucket) {
    pb::GetBucketDocuments query;
    query.set_bucket(bucket);
    query.set_includes_deleted(true);
    for (const char* name : {"cors", "policy", "notification", "replication"})
      query.add_names(name);
    return run(service().fetch(query, soon())).value();
  }
  Result<BucketRecord> restore(const std::string& deleted, const std::string& name,
                               BucketDocuments documents = {}) {
    RestoredBucket restored{deleted, name, std::move(documents),
                            stored_documents(deleted).changes()};
    return run(service().restore_bucket(std::move(restored), soon()));
  }
  std::vector<std::string> stored_names() {
    std::vector<std::string> names;
    for (const BucketRecord& each : run(service().list_stored_buckets(soon())).value())
      names.push_back(each.name);
    return names;
  }
  void set_replication(const std::string& bucket) {
    pb::SetReplication command;
    command.set_bucket(bucket);
    command.set_document("rules");
    command.add_rules()->set_sends_deletes(true);
    command.add_destinations()->set_endpoint("one");
    run(service().submit(command, soon())).value();
  }
  void set_notifications(const std::string& bucket) {
    pb::SetFeedRules command;
    command.set_bucket(bucket);
    command.set_document("rules");
    command.add_rules()->set_target("target");
    command.mutable_rules(0)->set_kinds(~ChangeKinds{0});
    run(service().submit(command, soon())).value();
  }
  pb::Feed feed() {
    pb::ReadFeed query;
    query.set_incarnation(bucket_.incarnation.value());
    return run(service().fetch(query, soon())).value().feed();
  }

  BucketRecord bucket_;
};

TEST_F(DeletedBuckets, only_queries_for_stored_buckets_find_one) {
  const std::string deleted = delete_with_an_object();
  EXPECT_TRUE(run(service().list_buckets(soon())).value().empty());
  EXPECT_TRUE(run(service().bucket_uses(0, soon())).value().empty());
  EXPECT_TRUE(run(service().fetch(pb::ListOrigins{}, soon())).value().buckets().empty());
  for (const std::string& name : {std::string{"b"}, deleted}) {
    EXPECT_EQ(reason_of(run(service().get_bucket(name, soon()))), Reason::no_bucket);
    EXPECT_EQ(reason_of(run(service().get_bucket_documents(name, {}, soon()))), Reason::no_bucket);
    EXPECT_EQ(reason_of(run(service().get_bucket_document(name, "cors", soon()))),
              Reason::no_bucket);
  }
  EXPECT_THAT(stored_names(), ElementsAre(deleted));
  EXPECT_EQ(run(service().get_stored_bucket(deleted, soon())).value().original_name(), "b");
  EXPECT_EQ(run(service().stored_bucket_uses(0, soon())).value().at(0).trash_bytes, 1000u);
}

TEST_F(DeletedBuckets, only_the_placement_of_one_can_change) {
  const std::string deleted = delete_bucket();
  const PutObject object = objects_.put(deleted, "key", 100, context(deleted));
  EXPECT_EQ(reason_of(run(service().put_object(object, soon()))), Reason::no_bucket);
  EXPECT_EQ(reason_of(run(service().delete_bucket(deleted, soon()))), Reason::no_bucket);
  EXPECT_FALSE(run(service().set_bucket_document({deleted, "policy", "{}", std::nullopt}, soon())));
  pb::WatchFeed watch;
  watch.set_bucket(deleted);
  EXPECT_FALSE(run(service().submit(watch, soon())));
  BucketOptions options;
  options.bucket = deleted;
  options.rs = RsConfig{1, 1};
  EXPECT_TRUE(run(service().set_bucket_options(options, soon())));
  options.keep_deleted_ms = 0;
  EXPECT_FALSE(run(service().set_bucket_options(options, soon())));
}

TEST_F(DeletedBuckets, an_option_for_an_earlier_bucket_of_the_name_is_rejected) {
  BucketOptions options;
  options.bucket = "b";
  options.keep_deleted_ms = 0;
  const WriteDeadline earlier{soon(), Incarnation{bucket_.incarnation.value() + 1}};
  EXPECT_EQ(reason_of(run(service().set_bucket_options(options, earlier))), Reason::no_bucket);
  const WriteDeadline current{soon(), bucket_.incarnation};
  EXPECT_TRUE(run(service().set_bucket_options(options, current)));
}

TEST_F(DeletedBuckets, one_without_a_period_is_kept_only_for_its_rows) {
  set_period(0);
  delete_bucket();
  EXPECT_TRUE(stored_names().empty());

  make_bucket("b");
  set_period(kDayMs);
  put("key").value();
  erase("key").value();
  set_period(0);
  const std::string deleted = delete_bucket();
  EXPECT_THAT(stored_names(), ElementsAre(deleted));
}

TEST_F(DeletedBuckets, a_new_bucket_of_that_name_inherits_nothing) {
  set_document("cors", "former");
  const std::string first = delete_with_an_object();
  EXPECT_EQ(make_bucket("b").keep_deleted_ms, 0);
  EXPECT_TRUE(stored_documents("b").documents().empty());
  EXPECT_TRUE(run(fetch_trash_summaries(&service(), "b", soon())).value().empty());
  EXPECT_EQ(code_of(restore(first, "b")), ErrorCode::AlreadyExists);
  EXPECT_EQ(code_of(restore(first, "other@1")), ErrorCode::InvalidArgument);
  EXPECT_EQ(code_of(restore("b", "other")), ErrorCode::NotFound);

  set_period(kDayMs);
  const std::string second = delete_bucket();
  EXPECT_THAT(stored_names(), ::testing::UnorderedElementsAre(first, second));
}

TEST_F(DeletedBuckets, a_restore_keeps_the_usage_and_advances_the_changes_of_documents) {
  set_document("cors", "kept");
  set_document("policy", "public");
  const std::string deleted = delete_with_an_object();
  const std::uint64_t changes = stored_documents(deleted).changes();
  EXPECT_EQ(code_of(run(service().restore_bucket({deleted, "b", {}, changes + 1}, soon()))),
            ErrorCode::Conflict);

  BucketRecord expected = bucket_;
  expected.name = "other";
  EXPECT_EQ(restore(deleted, "other", {{"policy", ""}}).value(), expected);
  const pb::BucketDocuments found = stored_documents("other");
  EXPECT_GT(found.changes(), changes);
  ASSERT_EQ(found.documents_size(), 1);
  EXPECT_EQ(found.documents(0).value(), "kept");
  EXPECT_EQ(run(service().bucket_uses(0, soon())).value().at(0).trash_bytes, 1000u);
}

TEST_F(DeletedBuckets, ticks_abort_no_upload_of_a_restored_bucket) {
  UploadRecord upload;
  upload.bucket = "b";
  upload.key = "before";
  run(service().create_upload(upload, soon())).value();
  restore(delete_bucket(), "b").value();
  upload.key = "after";
  run(service().create_upload(upload, soon())).value();
  run(meta_->advance(2));
  ListUploadsQuery query;
  query.bucket = "b";
  const auto uploads = run(service().list_uploads(query, soon())).value().uploads;
  ASSERT_EQ(uploads.size(), 1u);
  EXPECT_EQ(uploads[0].key, "after");
}

TEST_F(DeletedBuckets, lifecycle_rules_return_paused) {
  LifecycleClient lifecycle{service()};
  run(lifecycle.set_rules({"b", "rules", 1, {"tmp/"}}, soon())).value();
  const auto status = [&] {
    return run(lifecycle.status(LifecycleDetail::buckets, soon())).value();
  };
  const std::string deleted = delete_bucket();
  EXPECT_TRUE(status().buckets.empty());
  restore(deleted, "other").value();
  EXPECT_THAT(status().paused_buckets, ElementsAre("other"));
  EXPECT_FALSE(status().buckets.at(0).is_due_at(0));
  run(lifecycle.set_bucket_paused("other", false, soon())).value();
  EXPECT_TRUE(status().buckets.at(0).is_due_at(0));
}

TEST_F(DeletedBuckets, the_feed_keeps_its_events_and_options_in_a_new_era) {
  set_notifications("b");
  pb::SetFeedOptions options;
  options.set_bucket("b");
  options.set_sets_keep(true);
  options.mutable_options()->set_keep_ms(kDayMs);
  run(service().submit(options, soon())).value();
  const std::uint64_t era = feed().era();
  EXPECT_TRUE(restore(delete_with_an_object(), "b").value().has_feed);
  EXPECT_TRUE(stored_documents("b").documents().empty());
  EXPECT_FALSE(feed().is_bucket_deleted());
  EXPECT_GT(feed().era(), era);
  EXPECT_EQ(feed().options().keep_ms(), std::uint64_t{kDayMs});
  set_notifications("b");
  put("new").value();
  EXPECT_EQ(feed().subscriptions(0).pending_count(), 3u);
}

TEST_F(DeletedBuckets, replication_drops_its_pending_deletions_and_starts_paused) {
  set_replication("b");
  EXPECT_FALSE(restore(delete_with_an_object(), "b").value().has_replication);
  set_replication("b");
  const auto list = run(service().fetch(pb::ListReplications{}, soon())).value();
  ASSERT_EQ(list.replications_size(), 1);
  const pb::Replication& replication = list.replications(0);
  EXPECT_FALSE(replication.is_bucket_deleted());
  ASSERT_EQ(replication.destinations_size(), 2);
  EXPECT_TRUE(replication.destinations(0).is_removed());
  EXPECT_EQ(replication.destinations(1).queued_count(), 0u);
  EXPECT_THAT(replication.destinations(1).pause_reason(), ::testing::HasSubstr("restored"));
}

TEST_F(DeletedBuckets, the_rules_return_in_the_same_command_as_the_bucket) {
  set_notifications("b");
  set_replication("b");
  const std::string deleted = delete_with_an_object();
  const auto notifications = std::make_shared<pb::SetFeedRules>();
  notifications->set_document("rules");
  notifications->add_rules()->set_target("target");
  const auto replication = std::make_shared<pb::SetReplication>();
  replication->set_document("rules");
  replication->add_rules();
  replication->add_destinations()->set_endpoint("one");
  const RestoredBucket restored{deleted,       "other",    {}, stored_documents(deleted).changes(),
                                notifications, replication};
  EXPECT_TRUE(run(service().restore_bucket(restored, soon())).value().has_replication);
  EXPECT_EQ(stored_documents("other").documents_size(), 2);
  const auto list = run(service().fetch(pb::ListReplications{}, soon())).value();
  EXPECT_THAT(list.replications(0).destinations().rbegin()->pause_reason(),
              ::testing::HasSubstr("restored"));
}

TEST_F(DeletedBuckets, the_ids_of_subscriptions_and_destinations_do_not_repeat) {
  const auto install_rules = [this] {
    set_notifications("b");
    set_replication("b");
    const auto list = run(service().fetch(pb::ListReplications{}, soon())).value();
    return std::pair{feed().subscriptions(0).id(), list.replications(0).destinations(0).id()};
  };
  for (auto before = install_rules(); before.first < 1000;) {
    restore(delete_bucket(), "b").value();
    const auto after = install_rules();
    ASSERT_GT(after.first, before.first);
    ASSERT_GT(after.second, before.second);
    before = after;
  }
}

TEST_F(DeletedBuckets, a_migration_of_the_bucket_is_requested_under_its_new_name) {
  run(service().start_job(JobKind::rs_migrate, "b", soon())).value();
  const std::string deleted = delete_with_an_object();
  EXPECT_EQ(run(settings::kMigrationRequest.get(service(), soon(), deleted)).value(), 1);
}

TEST_F(DeletedBuckets, a_purge_leaves_no_record) {
  set_document("cors", "rules");
  const std::string deleted = delete_with_an_object();
  const TrashSummary trash = run(fetch_trash_summaries(&service(), deleted, soon())).value().at(0);
  run(purge_trash(&service(), trash.bucket, {}, trash.last_id, soon())).value();
  for (const kv::Family family : {kBuckets, kObjects, kCompleted})
    EXPECT_EQ(meta_->stored_count(family), 0u);
  const std::size_t remaining = meta_->stored_count(kTopology);
  start({});
  run(service().delete_bucket("b", soon())).value();
  EXPECT_EQ(remaining, meta_->stored_count(kTopology));
}

}  // namespace
}  // namespace predastore::meta
