#include <fmt/format.h>
#include <gtest/gtest.h>

#include "copy/source/relay.h"
#include "copy/source/source.h"
#include "env/host.h"
#include "env/run_task.h"
#include "env/sync.h"
#include "http/server.h"

// Responses that neither MinIO nor Predastore gives. The end-to-end tests cover those two.
namespace predastore::copy::s3source {
namespace {

struct ScriptedReply {
  unsigned status = 200;
  http::Headers headers{};
  std::string body{};
};

ScriptedReply error_reply(unsigned status, std::string_view code, std::string_view more = {}) {
  return {status, {}, fmt::format("<Error><Code>{}</Code>{}</Error>", code, more)};
}

constexpr const char* kOneTag =
    "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";

class ScriptedSource : public ::testing::Test {
 protected:
  void SetUp() override {
    server = *http::Server::listen(host.environment(), {},
                                   [this](http::Exchange& exchange) { return serve(exchange); });
    tasks.spawn(server->run());
    const SourceSpec spec{.endpoint = fmt::format("http://127.0.0.1:{}", server->port()),
                          .access_key_id = "id",
                          .secret_access_key = "secret"};
    source = *make_source(host.environment(), spec, {.connections_max = 1});
  }
  void TearDown() override {
    source.reset();
    run_until_done(host.loop, server->stop(host.loop.clock().now()));
    (void)run_until_done(host.loop, tasks.join());
  }

  Task<void> serve(http::Exchange& exchange) {
    targets.push_back(exchange.request().target);
    ScriptedReply reply = script(exchange.request());
    http::ResponseHead head;
    head.status = reply.status;
    head.headers = std::move(reply.headers);
    head.headers.add("x-amz-request-id", "1");
    (void)co_await exchange.respond(std::move(head), Buffer::take(std::move(reply.body)));
  }
  template <class T>
  T run(Task<T> task) {
    return run_until_done(host.loop, std::move(task));
  }

  ProductionHost host{1, 1};
  TaskGroup tasks{host.loop.executor(), host.loop.clock()};
  std::unique_ptr<http::Server> server;
  std::unique_ptr<Source> source;
  std::function<ScriptedReply(const http::RequestHead&)> script;
  std::vector<std::string> targets;
  const SourceBucket bucket{"b"};
  const SourceVersion version{.key = "../a b", .version_id = "null", .etag = "e", .size_bytes = 15};
  const std::string content = "fifteen letters";
};

TEST_F(ScriptedSource, an_empty_404_is_an_absent_setting_only_where_garage_sends_it) {
  script = [](const http::RequestHead&) { return ScriptedReply{404}; };
  EXPECT_EQ(run(source->fetch_setting("b", "cors")).value(), std::nullopt);
  EXPECT_FALSE(run(source->fetch_setting("b", "versioning")));
  EXPECT_FALSE(run(source->fetch_setting("b", "policy")));
}

TEST_F(ScriptedSource, reads_tags_while_the_body_holds_the_only_connection) {
  script = [this](const http::RequestHead& request) {
    if (request.query() == "tagging=") return ScriptedReply{200, {}, kOneTag};
    ScriptedReply reply{200, {{"ETag", "\"e\""}}, content};
    if (request.method == "GET") reply.headers.add("x-amz-tagging-count", "1");
    return reply;
  };
  const auto opened = run(source->open(bucket, version));
  ASSERT_TRUE(opened) << opened.error().detail;
  EXPECT_EQ(run(opened->body->read(100))->text(), content);
  EXPECT_EQ(opened->details.headers.at("x-amz-tagging"), "a=b");
  EXPECT_EQ(targets, (std::vector<std::string>{"/b/../a%20b?tagging=", "/b/../a%20b",
                                               "/b/../a%20b?tagging=", "/b/../a%20b"}));
  // HEAD has no tag count here.
  EXPECT_EQ(run(source->describe(bucket, version))->headers, opened->details.headers);
  EXPECT_LE(server->stats().accepted, 2U);
}

TEST_F(ScriptedSource, forwards_a_throttled_response_without_a_retry) {
  script = [](const http::RequestHead&) { return ScriptedReply{503, {{"retry-after", "5"}}}; };
  const auto encoded = run(source->forward(encode_relayed(Request{})));
  EXPECT_EQ(decode_relayed_response(encoded.value()).value().status, 503U);
  EXPECT_EQ(targets.size(), 1U);
}

TEST_F(ScriptedSource, rejects_the_tags_of_a_later_write) {
  const SourceBucket origin{.name = "b", .is_origin = true};
  for (const http::Header& changed :
       {http::Header{"etag", "other"}, http::Header{"x-predastore-modified-ms", "2"},
        http::Header{"x-amz-meta-writer", "second"}}) {
    http::Headers headers{{"etag", "e"},
                          {"last-modified", "Thu, 01 Jan 1970 00:00:00 GMT"},
                          {"x-predastore-modified-ms", "1"},
                          {"x-amz-tagging-count", "1"}};
    script = [&](const http::RequestHead& request) {
      if (request.query() != "tagging=") return ScriptedReply{200, headers, content};
      headers.set(changed.name, changed.value);
      return ScriptedReply{200, {}, kOneTag};
    };
    EXPECT_EQ(run(source->fetch_present(origin, version, true)).error().code, ErrorCode::Conflict);
    EXPECT_TRUE(run(source->fetch_present(origin, version, true))) << changed.name;
  }
}

TEST_F(ScriptedSource, a_listing_decides_whether_another_time_is_an_overwrite) {
  int listed_second = 0;
  script = [&](const http::RequestHead& request) {
    if (request.path() != "/b")
      return ScriptedReply{
          200, {{"etag", "e"}, {"last-modified", "Thu, 01 Jan 1970 00:00:05 GMT"}}, content};
    return ScriptedReply{
        200,
        {},
        fmt::format("<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>../a b</Key>"
                    "<LastModified>1970-01-01T00:00:0{}.000Z</LastModified><ETag>e</ETag>"
                    "<Size>15</Size></Contents></ListBucketResult>",
                    listed_second)};
  };
  EXPECT_TRUE(run(source->open(bucket, version)));
  listed_second = 5;
  EXPECT_EQ(run(source->open(bucket, version)).error().code, ErrorCode::Conflict);
  const auto present = run(source->fetch_present(bucket, version, true));
  EXPECT_EQ(present.value().value().version.last_modified_ms, 5000);
}

TEST_F(ScriptedSource, rejects_a_response_for_other_bytes) {
  const SourcePart range{PartNumber{1}, 5, 10};
  const auto code_for = [&](ScriptedReply reply) {
    script = [&reply](const http::RequestHead&) { return reply; };
    const auto body = run(source->open_range(bucket, version, range));
    return body ? std::nullopt : std::optional{body.error().code};
  };
  const http::Header etag{"ETag", "\"e\""};
  const http::Header bytes{"Content-Range", "bytes 5-14/15"};
  const std::string rest = content.substr(5);
  EXPECT_EQ(code_for({206, {etag, bytes}, rest}), std::nullopt);
  EXPECT_EQ(code_for({200, {etag}, content}), ErrorCode::Unavailable);
  EXPECT_EQ(code_for({206, {etag, {"Content-Range", "bytes 0-9/15"}}, rest}),
            ErrorCode::Unavailable);
  EXPECT_EQ(code_for({206, {etag, bytes}, "short"}), ErrorCode::Unavailable);
  EXPECT_EQ(code_for({206, {{"ETag", "\"new\""}, bytes}, rest}), ErrorCode::Conflict);
  EXPECT_EQ(code_for({206, {etag, bytes, {"x-amz-version-id", "v"}}, rest}), ErrorCode::Conflict);
  EXPECT_EQ(code_for(error_reply(412, "PreconditionFailed")), ErrorCode::Conflict);
  EXPECT_EQ(code_for(error_reply(403, "InvalidObjectState")), ErrorCode::Unsupported);
}

TEST_F(ScriptedSource, reports_a_version_as_absent_only_if_s3_does) {
  const auto exists_after = [&](ScriptedReply reply) {
    script = [&reply](const http::RequestHead&) { return reply; };
    const auto exists = run(source->exists(bucket, "k", "null"));
    return exists ? std::optional{*exists} : std::nullopt;
  };
  ScriptedReply hidden = error_reply(404, "NoSuchKey");
  EXPECT_EQ(exists_after(hidden), false);
  hidden.headers.add("x-amz-delete-marker", "true");
  EXPECT_EQ(exists_after(hidden), true);
  EXPECT_EQ(exists_after(error_reply(416, "InvalidRange")), true);
  EXPECT_EQ(exists_after(error_reply(403, "InvalidObjectState")), true);
  EXPECT_EQ(exists_after(error_reply(404, "NoSuchBucket")), std::nullopt);
  EXPECT_EQ(exists_after(error_reply(403, "AccessDenied")), std::nullopt);
  EXPECT_EQ(exists_after({404, {}, "<html>not found</html>"}), std::nullopt);
}

TEST_F(ScriptedSource, finds_uneven_parts_by_probing_every_second_one) {
  script = [](const http::RequestHead& request) {
    if (request.method == "GET") return error_reply(403, "AccessDenied");
    const bool is_second = request.query() == "partNumber=2";
    return ScriptedReply{206,
                         {{"ETag", "\"e\""},
                          {"x-amz-mp-parts-count", "5"},
                          {"Content-Range", is_second ? "bytes 3-4/15" : "bytes 9-13/15"}}};
  };
  const auto parts = run(source->fetch_parts(bucket, version, 5));
  ASSERT_TRUE(parts) << parts.error().detail;
  std::string layout;
  for (const SourcePart& part : *parts)
    layout += fmt::format("{}:{}+{} ", part.number.value(), part.first_byte, part.size_bytes);
  EXPECT_EQ(layout, "1:0+3 2:3+2 3:5+4 4:9+5 5:14+1 ");
  EXPECT_EQ(targets.size(), 3U);
}

TEST_F(ScriptedSource, signs_for_the_demanded_region_but_follows_no_redirect) {
  script = [](const http::RequestHead& request) {
    if (request.path() == "/moved")
      return error_reply(301, "PermanentRedirect", "<Region>ap-2</Region>");
    if (request.headers.get("authorization").find("/eu-1/s3/") == std::string_view::npos)
      return error_reply(400, "AuthorizationHeaderMalformed", "<Region>eu-1</Region>");
    return ScriptedReply{200, {}, "{}"};
  };
  EXPECT_EQ(*run(source->fetch_setting("b", "policy")), "{}");
  EXPECT_EQ(*run(source->fetch_setting("b", "policy")), "{}");
  EXPECT_EQ(targets.size(), 3U);
  const std::string error = run(source->fetch_setting("moved", "policy")).error().detail;
  EXPECT_NE(error.find("https://s3.ap-2.amazonaws.com"), std::string::npos) << error;
}

TEST_F(ScriptedSource, explains_a_failed_head_with_a_get) {
  script = [](const http::RequestHead&) { return error_reply(403, "RequestTimeTooSkewed"); };
  const Error error = run(source->find_current(bucket, "k")).error();
  EXPECT_EQ(error.code, ErrorCode::Unauthorized);
  EXPECT_NE(error.detail.find("clocks"), std::string::npos) << error.detail;
}

TEST_F(ScriptedSource, stop_ends_a_call_that_waits_for_a_connection) {
  script = [this](const http::RequestHead&) {
    return ScriptedReply{200, {{"ETag", "e"}}, content};
  };
  const auto body = run(source->open_range(bucket, version, {PartNumber{1}, 0, 15}));
  ASSERT_TRUE(body) << body.error().detail;
  host.loop.clock().call_at(host.loop.clock().now() + 1ms, [this] { source->stop(); });
  EXPECT_EQ(run(source->list_buckets()).error().code, ErrorCode::Cancelled);
  EXPECT_EQ(run((*body)->read(1)).error().code, ErrorCode::Cancelled);
}

}  // namespace
}  // namespace predastore::copy::s3source
