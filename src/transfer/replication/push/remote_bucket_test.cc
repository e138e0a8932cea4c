#include "replication/push/remote_bucket.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "env/loop.h"
#include "env/no_files.h"
#include "env/testing/fakes.h"
#include "outbound/testing/fake_network.h"

namespace predastore::push {
namespace {

class ScriptedDestination : public ::testing::Test {
 protected:
  struct Reply {
    unsigned status = 200;
    http::Headers headers{};
    std::string body{};
  };

  ScriptedDestination() {
    network_.serve("s3.test", env_.executor, [this](http::Exchange& each) { return serve(each); });
  }

  Task<void> serve(http::Exchange& exchange) {
    ++request_count_;
    const Reply reply = script_(exchange.request());
    const http::ResponseHead head{reply.status, {}, 1, reply.headers};
    (void)co_await exchange.respond(head, Buffer::copy_of(reply.body));
  }

  Result<RemoteObject> head() {
    const auto remote = services_.open({"http://s3.test", "", "id", "secret"}, "bucket");
    return world_.run(remote->head("key"));
  }

  fakes::TestWorld world_;
  NoFiles files_;
  outbound::FakeNetwork network_;
  Environment env_{
      world_.loop.get_executor(), world_.clock, world_.random, files_, world_.blocking, &network_};
  ServicePool services_{env_, 10s};
  std::function<Reply(const http::RequestHead&)> script_;
  int request_count_ = 0;
};

TEST_F(ScriptedDestination, the_first_head_discovers_the_region) {
  script_ = [](const http::RequestHead& request) {
    if (request.headers.get("authorization").find("/eu-west-1/") != std::string::npos)
      return Reply{404};
    return Reply{400, {}, "<Error><Code>InvalidRegion</Code><Region>eu-west-1</Region></Error>"};
  };
  EXPECT_FALSE(head().value().exists);
  request_count_ = 0;
  EXPECT_FALSE(head().value().exists);
  EXPECT_EQ(request_count_, 1);
}

TEST_F(ScriptedDestination, a_failed_head_reports_its_cause) {
  script_ = [](const auto&) {
    return Reply{403, {}, "<Error><Code>RequestTimeTooSkewed</Code></Error>"};
  };
  EXPECT_THAT(head().error().detail, ::testing::HasSubstr("Check the clocks"));
  script_ = [](const auto&) { return Reply{301, {{"x-amz-bucket-region", "eu-west-1"}}}; };
  EXPECT_THAT(head().error().detail, ::testing::HasSubstr("the bucket is in eu-west-1"));
}

TEST_F(ScriptedDestination, status_401_means_invalid_keys) {
  script_ = [](const auto&) { return Reply{401, {}, "<Error><Code>Unauthorized</Code></Error>"}; };
  const Error error = head().error();
  EXPECT_EQ(error.code, ErrorCode::Unauthorized);
  EXPECT_THAT(error.detail, ::testing::HasSubstr("Check the target's keys"));
}

TEST_F(ScriptedDestination, a_port_that_requires_tls_is_an_outage) {
  script_ = [](const auto&) {
    return Reply{400, {}, "<Error><Code>BadRequest</Code><Message>use HTTPS</Message></Error>"};
  };
  const Error error = head().error();
  EXPECT_EQ(error.code, ErrorCode::Unavailable);
  EXPECT_THAT(error.detail, ::testing::HasSubstr("s3+https"));
}

TEST_F(ScriptedDestination, only_an_unsupported_header_counts_as_rejected) {
  const auto support_after = [this](const char* bucket, unsigned status, std::string message) {
    script_ = [=](const auto&) {
      return Reply{status, {}, "<Error><Code>Any</Code><Message>" + message + "</Message></Error>"};
    };
    const auto remote = services_.open({"http://s3.test", "", "id", "secret"}, bucket);
    Request request = remote->request("PUT", "key");
    request.headers.emplace(kTaggingHeader, "a=b");
    EXPECT_FALSE(world_.run(remote->call(request)));
    return remote->support_of({kTaggingHeader, "c=d"});
  };
  EXPECT_EQ(support_after("at-r2", 501, "Header 'x-amz-tagging' not implemented"),
            Support::rejected);
  EXPECT_EQ(support_after("at-b2", 400, "Unsupported header 'x-amz-tagging'"), Support::rejected);
  EXPECT_EQ(support_after("invalid", 400, "The header 'x-amz-tagging' is wrong"), Support::unknown);
  EXPECT_EQ(support_after("echo", 501, "Header 'x-amz-a' with 'x-amz-tagging'"), Support::unknown);
}

TEST_F(ScriptedDestination, head_describes_the_stored_bytes_of_a_compressed_object) {
  script_ = [](const http::RequestHead& request) {
    if (request.headers.get("accept-encoding") == "identity")
      return Reply{200, {{"etag", "W/e"}}, "decompressed"};
    return Reply{200, {{"etag", "e"}, {"content-encoding", "gzip"}}, "gz"};
  };
  const RemoteObject found = head().value();
  EXPECT_EQ(found.etag, "e");
  EXPECT_EQ(found.size_bytes, 2U);
}

}  // namespace
}  // namespace predastore::push
