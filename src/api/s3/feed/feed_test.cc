#include "meta/feed.h"

#include <gmock/gmock.h>

#include "events/change_list.h"
#include "events/token.h"
#include "meta/client/requests.h"
#include "s3/testing/access_fixture.h"

namespace predastore::s3 {
namespace {

class FeedTest : public testing::AccessFixture {
 protected:
  using Keys = std::vector<std::string>;

  void SetUp() override {
    AccessFixture::SetUp();
    GatewayOptions options;
    options.feed_readers = readers_;
    options.requests_max = 1;
    restart(std::move(options));
    since_ = "/bucket?changes&token=" + page(root_, "/bucket?changes").token;
  }
  void TearDown() override {
    waiting_.reset();
    AccessFixture::TearDown();
  }

  events::ChangeList page(const access::TestKey& caller, const std::string& target) {
    const testing::Answer answer = send_as(caller, "GET", target);
    events::ChangeList list;
    EXPECT_TRUE(decode_json(answer.body, list)) << answer.body;
    return list;
  }
  Keys keys(const access::TestKey& caller, const std::string& more = "") {
    Keys found;
    for (const auto& change : page(caller, since_ + more).changes) found.push_back(change.key);
    return found;
  }
  access::TestKey add_reader(const std::string& statements) {
    return add_user(testing::statement("Allow", "predastore:ListChanges", "*") + "," + statements);
  }
  static std::string listing(const char* effect, const char* comparison, const char* prefix) {
    return testing::statement(
        effect, "s3:ListBucket", "bucket",
        fmt::format(R"("Condition": {{"{}": {{"s3:prefix": "{}"}}}})", comparison, prefix));
  }

  // Returns when the gateway has admitted the request.
  void start_poll(const access::TestKey& caller) {
    http::RequestHead head{"GET", since_ + "&wait=60", 1, {{"Host", "127.0.0.1"}}};
    if (!caller.token.empty()) head.headers.add("x-amz-security-token", caller.token);
    testing::sign(head, "", {caller.id, caller.secret}, host_.loop.clock().wall_now());
    waiting_ = std::move(client_);
    connect();
    wait_until([this] { return gateway_->in_flight() == 0; });
    group_.spawn(receive(std::move(head)));
    wait_until([this] { return response_ || !readers_->admit(access::kTestAccount); });
  }
  Task<void> receive(http::RequestHead head) {
    Buffer none;
    const auto received = co_await waiting_->fetch(std::move(head), std::move(none), 1 << 20);
    response_ = received ? std::string{received->body.text()} : received.error().to_string();
  }
  void expect_response(const char* text) {
    wait_until([this] { return response_.has_value(); });
    EXPECT_THAT(response_.value_or(""), ::testing::HasSubstr(text));
  }
  void wait_until(const std::function<bool()>& condition) {
    Clock& clock = host_.loop.clock();
    for (const Instant ends = deadline(); !condition() && clock.now() < ends;)
      wait(sleep_for(clock, 2ms));
    ASSERT_TRUE(condition());
  }

  const std::string may_list_ = testing::statement("Allow", "s3:ListBucket", "bucket");
  std::shared_ptr<FeedReaders> readers_ = std::make_shared<FeedReaders>(2);
  std::string since_;
  std::unique_ptr<http::Client> waiting_;
  std::optional<std::string> response_;
};

TEST_F(FeedTest, a_reader_sees_no_more_than_a_listing) {
  for (const std::string key : {"a/1", "a/secret/2", "b/3"}) put("/bucket/" + key, "x");
  const auto limited = add_reader(listing("Allow", "StringLike", "a/*") + "," +
                                  listing("Deny", "StringLike", "a/secret/*"));
  EXPECT_EQ(keys(limited, "&prefix=a%2F"), Keys{"a/1"});
  for (const char* more : {"", "&prefix=a", "&prefix=b%2F", "&prefix=a%2Fsecret%2F"})
    EXPECT_EQ(status(limited, "GET", since_ + more), 403U) << more;
  const auto folders_only =
      add_reader(testing::statement("Allow", "s3:ListBucket", "bucket",
                                    R"("Condition": {"StringEquals": {"s3:delimiter": "/"}})"));
  EXPECT_EQ(status(folders_only, "GET", since_ + "&delimiter=%2F"), 403U);
}

TEST_F(FeedTest, a_policy_for_an_exact_prefix_hides_nothing_below_it) {
  put("/bucket/a/1", "x");
  put("/bucket/b/2", "x");
  EXPECT_EQ(keys(add_reader(listing("Allow", "StringEquals", "a/")), "&prefix=a%2F"), Keys{"a/1"});
  const auto pinned = add_reader(may_list_ + "," + listing("Deny", "StringNotEquals", "a/"));
  EXPECT_EQ(keys(pinned, "&prefix=a%2F"), Keys{"a/1"});
}

TEST_F(FeedTest, a_token_of_another_history_expires_and_one_without_a_history_resumes) {
  for (const std::string key : {"a", "b"}) put("/bucket/" + key, "x");
  for (const char* more : {"&max-changes=1", ""}) {
    const events::FeedToken issued = events::decode_token(page(root_, since_ + more).token).value();
    const auto status_with = [&](std::uint64_t history) {
      events::FeedToken token = issued;
      token.history = history;
      return status(root_, "GET", "/bucket?changes&token=" + events::encode_token(token));
    };
    EXPECT_NE(issued.history, 0U) << more;
    EXPECT_EQ(status_with(issued.history), 200U) << more;
    EXPECT_EQ(status_with(issued.history + 1), 410U) << more;
    EXPECT_EQ(status_with(0), 200U) << more;
  }
}

TEST_F(FeedTest, test_events_are_hidden) {
  meta::pb::SetFeedRules command;
  command.set_bucket("bucket");
  command.add_rules()->set_target("hook");
  command.add_tested_targets("hook");
  ASSERT_TRUE(wait(meta_->service().submit(std::move(command), deadline())));
  const events::ChangeList list = page(root_, since_);
  EXPECT_TRUE(list.changes.empty());
  EXPECT_FALSE(since_.ends_with(list.token));
}

TEST_F(FeedTest, a_waiting_reader_takes_a_slot_of_readers_and_none_of_other_requests) {
  start_poll(root_);
  EXPECT_EQ(gateway_->running(), 0U);
  EXPECT_EQ(code("GET", since_), "503 SlowDown");
  const auto of_other_account = readers_->admit(testing::kOtherAccount);
  EXPECT_TRUE(of_other_account);
  EXPECT_FALSE(readers_->admit("third"));
  put("/bucket/new", "x");
  expect_response(R"("key":"new")");
  wait_until([this] { return gateway_->in_flight() == 0; });
  for (const RequestReport& report : reports_)
    EXPECT_EQ(report.reads_feed, report.operation == "ListChanges" && report.status == 200);
}

TEST(FeedReaders, a_tenant_and_its_anonymous_clients_leave_slots_for_others) {
  FeedReaders readers;
  std::vector<FeedReaders::Slot> held;
  for (const char* account : {"tenant", ""}) {
    while (const auto slot = readers.admit(account)) held.push_back(*slot);
  }
  EXPECT_EQ(held.size(), FeedReaders::kReadersMax * 3 / 4);
  EXPECT_TRUE(readers.admit("other"));
}

TEST_F(FeedTest, a_wait_ends_at_shutdown) {
  start_poll(root_);
  readers_->stop();
  expect_response(R"("changes":[])");
}

TEST_F(FeedTest, a_wait_ends_when_the_client_leaves) {
  start_poll(root_);
  waiting_->close();
  wait_until([this] { return response_ && gateway_->in_flight() == 0; });
  EXPECT_EQ(status(root_, "GET", since_), 200U);
}

TEST_F(FeedTest, a_wait_ends_when_the_policy_changes) {
  start_poll(add_reader(may_list_));
  set_policy(testing::statement("Deny", "s3:ListBucket", "bucket", R"("Principal": "*")"));
  put("/bucket/new", "x");
  expect_response("AccessDenied");
}

TEST_F(FeedTest, a_wait_ends_when_the_session_expires) {
  const std::string policy = testing::policy_of(
      may_list_ + "," + testing::statement("Allow", "predastore:ListChanges", "*"));
  start_poll(wait(access_->add_session("short", policy, 2s)));
  expect_response("ExpiredToken");
}

TEST_F(FeedTest, a_wait_ends_when_the_bucket_is_deleted) {
  since_ += "&prefix=other";
  start_poll(root_);
  ASSERT_EQ(code("DELETE", "/bucket/key"), "204 ");
  ASSERT_EQ(code("DELETE", "/bucket"), "204 ");
  expect_response("NoSuchBucket");
}

TEST_F(FeedTest, a_wait_ends_when_its_presigned_url_expires) {
  http::RequestHead head{"GET", since_ + "&wait=30", 1, {{"Host", "127.0.0.1"}}};
  testing::presign(head, key_, host_.loop.clock().wall_now(), 1);
  EXPECT_EQ(send_as_it_is(head, "").at("Message"), "Request has expired");
}

TEST_F(FeedTest, the_version_2_url_of_a_listing_reads_no_feed) {
  for (const char* more : {"&changes", "&events=s3:ObjectCreated:*"}) {
    http::RequestHead head{"GET", "/bucket", 1, {{"Host", "127.0.0.1"}}};
    testing::sign_v2(head, key_, host_.loop.clock().wall_now(), true);
    head.target += more;
    EXPECT_EQ(send_as_it_is(head, "").code(), "InvalidRequest");
  }
}

}  // namespace
}  // namespace predastore::s3
