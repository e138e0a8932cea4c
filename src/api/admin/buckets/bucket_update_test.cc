#include "admin/buckets/bucket_update.h"

#include "access/testing/access_fixture.h"
#include "admin/access/apply.h"

namespace predastore::admin {
namespace {

class BucketUpdateTest : public access::AccessFixture {
 protected:
  using Lines = std::vector<std::string>;

  BucketUpdateTest() {
    const api::TargetSettings offsite{
        .url = "s3+http://127.0.0.1:1/copy", .user = "key", .password = "secret-key"};
    manifest_.targets.emplace().emplace_back("offsite", offsite);
  }

  // The details of the bucket's change, or the error.
  Lines apply(std::string_view settings) {
    manifest_.buckets = {{"files", {}}};
    EXPECT_TRUE(decode_json(settings, manifest_.buckets[0].second, {.is_strict = true}));
    const auto applied = run(apply_manifest(target_, manifest_));
    if (!applied) return {applied.error().detail};
    return applied->changes.empty() ? Lines{} : applied->changes.back().details.value_or(Lines{});
  }
  void expect_error(std::string_view settings, std::string_view text) {
    const std::string message = apply(settings).at(0);
    EXPECT_NE(message.find(text), std::string::npos) << message;
  }
  static std::string created_copy(const std::string& id, int priority) {
    return "create replication rule " + id +
           R"( as {"enabled":true,"target":"offsite","existing":true,"deletes":false,"priority":)" +
           std::to_string(priority) + "}";
  }
  Result<BucketUpdate> fetch() {
    return run(BucketUpdate::fetch(&meta_.service(), "files", soon()));
  }
  Result<void> store(const BucketUpdate& update) {
    return run(update.store(&meta_.service(), account_, soon()));
  }
  void remove_rule(const api::ChangeBucketRule& request) {
    BucketUpdate update = fetch().value();
    ASSERT_TRUE(update.change_rule("remove", request));
    ASSERT_TRUE(store(update));
  }

  const std::string account_ = "000000000000";
  const std::string complete_ = R"({"object_lock": true, "default_retention": "governance:2d",
      "lifecycle": {"old": {"prefix": "a/", "tags": ["k=v"], "expire_days": 9}},
      "replication": {"all": {"target": "offsite"}}})";
  api::Manifest manifest_;
  ApplyTarget target_{env_, meta_.service(), here_.cache(), RsConfig{1, 0}, "us-east-1"};
};

TEST_F(BucketUpdateTest, the_preview_matches_the_changes_and_a_repetition_has_none) {
  const std::string created_expiry =
      R"(create lifecycle rule old as {"enabled":true,"prefix":"a/","tags":["k=v"],)"
      R"("expire_days":9})";
  const Lines expected{"enable versioning", "enable Object Lock permanently",
                       "set the default retention to governance:2d (was: none)", created_expiry,
                       created_copy("all", 1)};
  manifest_.dry_run = true;
  EXPECT_EQ(apply(complete_), expected);
  EXPECT_FALSE(fetch());
  manifest_.dry_run = false;
  EXPECT_EQ(apply(complete_), expected);
  EXPECT_EQ(apply(R"({"versioning": true})"), Lines{});
  EXPECT_EQ(apply(complete_), Lines{});
  EXPECT_EQ(apply(R"({"lifecycle": {}})"), Lines{"disable lifecycle rule old"});
  EXPECT_TRUE(fetch()->bucket().has_replication);
  expect_error(R"({"object_lock": false})", "cannot be turned off");
}

TEST_F(BucketUpdateTest, an_omission_neither_removes_nor_enables_a_rule) {
  apply(complete_);
  EXPECT_EQ(apply(R"({"lifecycle": {}, "replication": {"b": {"target": "offsite"}}})"),
            (Lines{"disable lifecycle rule old", created_copy("b", 2)}));
  EXPECT_EQ(apply(complete_), Lines{});
  EXPECT_EQ(fetch()->rules().replication.size(), 2U);
  const std::string change =
      R"(change lifecycle rule old from {"enabled":false,"prefix":"a/","tags":["k=v"],)"
      R"("expire_days":9} to {"enabled":true,"prefix":"a/","expire_days":9})";
  EXPECT_EQ(apply(R"({"lifecycle": {"old": {"enabled": true, "prefix": "a/", "expire_days": 9}}})"),
            (Lines{"enable lifecycle rule old", change}));
}

TEST_F(BucketUpdateTest, invalid_settings_create_no_bucket) {
  expect_error(R"({"object_lock": true, "versioning": false})", "cannot be off");
  expect_error(R"({"object_lock": true, "default_retention": "governance:30"})", "governance:30d");
  expect_error(R"({"lifecycle": {"a": {}}})", "At least one action");
  expect_error(R"({"lifecycle": {"a": {"expire_days": 1, "tags": ["k"]}}})", "KEY=VALUE");
  expect_error(R"({"lifecycle": {"a": {"expire_date": "2030-02-31"}}})", "YYYY-MM-DD");
  expect_error(R"({"lifecycle": {"a": {"transitions": ["GLACIER:1"]}}})", "not implemented");
  expect_error(R"({"replication": {"a": {"target": "absent"}}})", "not an s3 target");
  expect_error(R"({"replication": {"a": {"target": "offsite", "destination": "other"}}})",
               "must match");
  EXPECT_FALSE(fetch());
}

TEST_F(BucketUpdateTest, versioning_is_suspended_only_without_replication) {
  ASSERT_EQ(apply(R"({"versioning": true, "replication": {"a": {"target": "offsite"}}})").size(),
            2U);
  expect_error(R"({"versioning": false})", "cannot be suspended");
  remove_rule({"a", {}, api::ReplicationRule{}});
  EXPECT_EQ(apply(R"({"versioning": false})"), Lines{"suspend versioning"});
  EXPECT_EQ(fetch()->bucket().versioning, Versioning::suspended);
  EXPECT_EQ(apply(complete_).size(), 5U);
  EXPECT_EQ(apply(complete_), Lines{});
}

TEST_F(BucketUpdateTest, a_change_of_one_setting_keeps_the_filter) {
  apply(complete_);
  BucketUpdate update = fetch().value();
  ASSERT_TRUE(update.change_rule("set", {"old", api::LifecycleRule{.expire_days = 5}}));
  ASSERT_TRUE(store(update));
  EXPECT_EQ(encode_json(fetch()->rules().lifecycle),
            R"({"old":{"enabled":true,"prefix":"a/","tags":["k=v"],"expire_days":5}})");
}

TEST_F(BucketUpdateTest, a_concurrent_edit_does_not_restore_a_removed_rule) {
  apply(complete_);
  BucketUpdate expiry = fetch().value();
  BucketUpdate copies = expiry;
  ASSERT_TRUE(expiry.change_rule("create", {"new", api::LifecycleRule{.abort_upload_days = 1}}));
  ASSERT_TRUE(copies.change_rule("create", {"new", {}, api::ReplicationRule{.target = "offsite"}}));
  remove_rule({"old", api::LifecycleRule{}});
  EXPECT_EQ(fetch()->bucket().lifecycle.generation, 0U);
  EXPECT_EQ(store(expiry).error().code, ErrorCode::Conflict);
  EXPECT_EQ(store(copies).error().code, ErrorCode::Conflict);
}

TEST_F(BucketUpdateTest, a_legacy_rule_without_an_id_keeps_its_meaning_beside_a_new_one) {
  apply("{}");
  const std::string legacy =
      "<ReplicationConfiguration><Rule><Prefix>a/</Prefix><Status>Enabled</Status><Destination>"
      "<Bucket>arn:aws:s3:::offsite</Bucket></Destination></Rule></ReplicationConfiguration>";
  ASSERT_TRUE(run(replication::install_rules(meta_.service(), "files", account_, legacy, soon())));
  BucketUpdate update = fetch().value();
  ASSERT_TRUE(update.change_rule("create", {"b", {}, api::ReplicationRule{.target = "offsite"}}));
  ASSERT_TRUE(store(update));
  const auto [id, rule] = fetch()->rules().replication.at(1);
  EXPECT_EQ(id, "rule-1");
  EXPECT_EQ(encode_json(rule), R"({"enabled":true,"target":"offsite","prefix":"a/",)"
                               R"("existing":false,"deletes":true,"priority":1})");
}

}  // namespace
}  // namespace predastore::admin
