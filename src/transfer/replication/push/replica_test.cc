#include "replication/push/replica.h"

#include <gtest/gtest.h>

namespace predastore::push {
namespace {

TEST(Replica, the_label_has_a_fixed_format_and_names_bucket_key_and_version) {
  const ReplicaLabels labels{meta::ReplicaOrigins{7}, "a/b"};
  ObjectRecord record;
  record.etag = "etag";
  record.last_modified_ms = 0x1234;
  const RemoteObject replica{.exists = true, .label = labels.label_of(record)};
  EXPECT_EQ(replica.label, "64610a7bf7da9a54-000000001234f13f6b807e8e62591020");
  EXPECT_FALSE((ReplicaLabels{meta::ReplicaOrigins{8}, "a/b"}.is_own(replica)));
  EXPECT_FALSE((ReplicaLabels{meta::ReplicaOrigins{7}, "a//b"}.is_own(replica)));

  record.version_id = "null";
  record.headers[kTaggingHeader] = "a=b";
  EXPECT_TRUE(labels.is_replica_of(replica, record));
  record.headers["content-type"] = "text/plain";
  EXPECT_FALSE(labels.is_replica_of(replica, record));
}

TEST(Replica, a_promoted_bucket_recognizes_its_source_but_not_the_reverse) {
  const ReplicaLabels source{meta::ReplicaOrigins{7}, "key"};
  const ReplicaLabels promoted{meta::ReplicaOrigins{7, 8}, "key"};
  ObjectRecord record;
  record.last_modified_ms = 1000;
  const RemoteObject before{.exists = true, .label = source.label_of(record)};
  const RemoteObject after{.exists = true, .label = promoted.label_of(record)};
  EXPECT_TRUE(promoted.is_replica_of(before, record));
  EXPECT_EQ(promoted.time_ms_of(before), 1000);
  EXPECT_TRUE(promoted.is_inherited(before));
  EXPECT_FALSE(promoted.is_inherited(after));
  EXPECT_FALSE(source.is_own(after));
}

TEST(Replica, without_room_for_the_label_the_content_identifies_it) {
  const ReplicaLabels labels{meta::ReplicaOrigins{7}, "key"};
  ObjectRecord record;
  record.etag = "etag";
  RemoteObject remote{.exists = true, .etag = "etag"};
  EXPECT_FALSE(labels.is_replica_of(remote, record));
  remote.user_metadata = record.user_metadata = {{"name", std::string(2000, 'x')}};
  EXPECT_EQ(labels.label_of(record), "");
  EXPECT_TRUE(labels.is_replica_of(remote, record));
  EXPECT_FALSE(labels.is_own(remote));
}

TEST(Replica, it_gets_neither_an_acl_nor_an_expired_retention) {
  ObjectRecord record;
  record.headers = {{"x-amz-acl", "public-read"}, {"x-amz-storage-class", "STANDARD_IA"}};
  record.lock.retention = {RetentionMode::compliance, 1000};
  EXPECT_EQ(replica_headers(record, {.storage_class = "STANDARD", .now_ms = 2000}),
            (Fields{{"content-type", "binary/octet-stream"}, {"x-amz-storage-class", "STANDARD"}}));
}

TEST(Replica, a_retention_is_only_extended) {
  const ObjectLock shorter{{RetentionMode::governance, 5000}};
  const ObjectLock longer{{RetentionMode::governance, 9000}};
  EXPECT_EQ(missing_lock(longer, shorter, 0), longer);
  EXPECT_EQ(missing_lock(shorter, longer, 0), ObjectLock{});
  EXPECT_EQ(missing_lock({}, {longer.retention, LegalHold::on}, 0), ObjectLock{});
}

TEST(Replica, no_key_leads_out_of_the_bucket) {
  for (const char* key :
       {"../other/key", "a/../../other", "a//./../../b", "..\\other", "a/..", "/"})
    EXPECT_TRUE(leaves_bucket(key)) << key;
  for (const char* key : {"a", "a/", "/a", "a/../b", "..a/b..", "./a", "a\\b"})
    EXPECT_FALSE(leaves_bucket(key)) << key;
}

}  // namespace
}  // namespace predastore::push
