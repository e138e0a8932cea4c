#include "events/message.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <vector>

#include "meta/feed.pb.h"

namespace predastore::events {
namespace {

class EventMessages : public ::testing::Test {
 protected:
  using Kind = meta::ChangeKind;

  EventMessages() {
    feed_.set_bucket("b");
    feed_.set_owner("root");
    change_.set_kind(static_cast<std::uint32_t>(Kind::put));
    change_.set_era(1);
    change_.set_sequence(255);
    change_.set_key("a/b c+");
    change_.set_etag("e");
    change_.mutable_cause()->set_principal("arn:aws:iam::1:user/app");
    change_.mutable_cause()->set_address("::1");
    change_.mutable_cause()->set_request_id("R");
    change_.add_user_metadata()->set_key("my-name");
    for (const std::uint32_t id : {1U, 2U, 3U}) {
      meta::pb::FeedMatch& match = *change_.add_matches();
      match.set_subscription(id);
      match.set_rule_id("rule" + std::to_string(id));
    }
  }
  boost::json::value message(MessageFormat format, std::size_t count = 1) const {
    const std::vector<const meta::pb::Change*> changes(count, &change_);
    return boost::json::parse(format_message(feed_, changes, 2, format));
  }

  meta::pb::Feed feed_;
  meta::pb::Change change_;
};

TEST_F(EventMessages, have_the_fields_of_aws) {
  const auto record = boost::json::parse(R"({
    "eventVersion": "2.1", "eventSource": "aws:s3", "awsRegion": "us-east-1",
    "eventTime": "1970-01-01T00:00:00.000Z", "eventName": "ObjectCreated:Put",
    "userIdentity": {"principalId": "AWS:arn:aws:iam::1:user/app"},
    "requestParameters": {"sourceIPAddress": "::1"},
    "responseElements": {"x-amz-request-id": "R", "x-amz-id-2": "predastore"},
    "s3": {"s3SchemaVersion": "1.0", "configurationId": "rule2",
      "bucket": {"name": "b", "ownerIdentity": {"principalId": "root"}, "arn": "arn:aws:s3:::b"},
      "object": {"key": "a/b+c%2B", "size": 0, "eTag": "e",
                 "sequencer": "000000000000000100000000000000FF"}}})");
  const auto batch = message(MessageFormat::aws, 2);
  EXPECT_EQ(batch.at_pointer("/Records/0"), record);
  EXPECT_EQ(batch.at_pointer("/Records/1"), record);
}

TEST_F(EventMessages, are_json_for_any_bytes) {
  change_.set_key("\"\\\n\x01\xFF/ü");
  change_.mutable_user_metadata(0)->set_value(change_.key());
  const auto parsed = message(MessageFormat::minio);
  const auto& object = parsed.at_pointer("/Records/0/s3/object");
  EXPECT_EQ(parsed.at("Key").as_string(), "b/\"\\\n\x01\uFFFD/ü");
  EXPECT_EQ(object.at("key").as_string(), "%22%5C%0A%01%FF%2F%C3%BC");
  EXPECT_EQ(object.at_pointer("/userMetadata/X-Amz-Meta-My-Name").as_string(),
            "\"\\\n\x01\uFFFD/ü");
}

TEST_F(EventMessages, a_redacted_record_has_the_raw_key_and_no_metadata) {
  change_.clear_matches();
  change_.clear_user_metadata();
  const auto record = boost::json::parse(format_listener_record(feed_, change_));
  EXPECT_EQ(record.at_pointer("/s3/object/key").as_string(), "a/b c+");
  EXPECT_FALSE(record.at_pointer("/s3/object").as_object().contains("userMetadata"));
}

TEST_F(EventMessages, details_add_headers_and_the_class_but_no_tags_or_acl) {
  for (const char* name : {"cache-control", "x-amz-acl", "x-amz-storage-class", "x-amz-tagging"}) {
    meta::pb::Pair& header = *change_.mutable_details()->add_headers();
    header.set_key(name);
    header.set_value("V");
  }
  change_.set_kind(static_cast<std::uint32_t>(Kind::tagging_put));
  const auto expected = boost::json::parse(
      R"({"X-Amz-Meta-My-Name": "", "cache-control": "V", "content-type": "binary/octet-stream"})");
  EXPECT_EQ(message(MessageFormat::minio).at_pointer("/Records/0/s3/object/userMetadata"),
            expected);
  change_.set_kind(static_cast<std::uint32_t>(Kind::transition));
  const char* path = "/Records/0/lifecycleEventData/transitionEventData/destinationStorageClass";
  EXPECT_EQ(message(MessageFormat::aws).at_pointer(path).as_string(), "V");
}

TEST_F(EventMessages, wildcards_select_more_kinds_at_minio) {
  const auto selects = [](const char* name, MessageFormat dialect, Kind kind) {
    return (parse_event_name(name, dialect).value() & meta::kind_bit(kind)) != 0;
  };
  for (const MessageFormat dialect : {MessageFormat::aws, MessageFormat::minio}) {
    const bool is_minio = dialect == MessageFormat::minio;
    EXPECT_EQ(selects("s3:ObjectCreated:*", dialect, Kind::tagging_put), is_minio);
    EXPECT_EQ(selects("s3:ObjectRemoved:*", dialect, Kind::expiration), is_minio);
    EXPECT_FALSE(selects("s3:ObjectCreated:*", dialect, Kind::imported));
    EXPECT_TRUE(selects("s3:LifecycleExpiration:*", dialect, Kind::expiration));
    EXPECT_TRUE(selects("s3:ObjectCreated:PutRetention", dialect, Kind::retention));
  }
  for (const char* name : {"", "s3:*", "s3::*", "s3:Object*", "ObjectCreated:*", "s3:TestEvent"})
    EXPECT_FALSE(parse_event_name(name)) << name;
}

}  // namespace
}  // namespace predastore::events
