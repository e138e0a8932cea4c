#include "outbound/client.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "env/host.h"
#include "env/run_task.h"
#include "env/sync.h"
#include "http/server.h"

namespace predastore::outbound {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(OutboundUrl, an_endpoint_has_only_scheme_host_and_port) {
  EXPECT_EQ(parse_endpoint("https://[::1]:9000/").value().authority, "[::1]:9000");
  EXPECT_EQ(parse_endpoint("https://s3_a.test:443").value().authority, "s3_a.test");
  for (const char* url :
       {"", "s3.test", "ftp://s3.test", "http://", "http:///a", "http:a", "http://s3.test/b",
        "http://u@s3.test", "http://s3.test:0", "http://s3.test:x", "http://a b",
        "http://s3.test:99999", "http://a?b", "http://%6cocalhost", "http://a\\b"})
    EXPECT_FALSE(parse_endpoint(url)) << url;
  for (const char* url : {"https://bücher.test", "http://[fe80::1%25eth0]:9000", "http://a:"})
    EXPECT_TRUE(parse_endpoint(url)) << url;
  EXPECT_EQ(parse_url("http://a?b[]=|").value().target, "?b[]=|");
}

TEST(OutboundUrl, loopback_is_recognized_in_every_notation) {
  for (const char* url : {"http://localhost", "http://127.0.0.2", "http://0x7f.1", "http://[0::1]"})
    EXPECT_TRUE(parse_url(url).value().is_loopback) << url;
  for (const char* url : {"http://127.test", "http://127.0.0.1.test", "http://localhost.test"})
    EXPECT_FALSE(parse_url(url).value().is_loopback) << url;
}

TEST(OutboundUrl, no_proxy_lists_names_wildcards_and_networks) {
  const char* list = "a.test, *.B.test,.c.test,,192.0.2.128/25,2001:db8::/32,[fd00::1],::/129,::/";
  for (const std::string host : {"a.test", "x.a.test.", "x.y.b.test", "c.test", "192.0.2.200",
                                 "[2001:db8:1::1]", "[fd00:0::1]"})
    EXPECT_TRUE(matches_no_proxy(list, parse_url("http://" + host).value())) << host;
  for (const std::string host :
       {"xa.test", "b.test", "a.test.x", "192.0.2.127", "[2001:db9::1]", "[fd00::2]"})
    EXPECT_FALSE(matches_no_proxy(list, parse_url("http://" + host).value())) << host;
}

class OutboundClient : public ::testing::Test {
 protected:
  static constexpr std::size_t kBlockBytes = 251 * 1024;
  static constexpr std::size_t kBlocks = 256;

  OutboundClient() {
    for (const char* name : {"no_proxy", "NO_PROXY"}) ::unsetenv(name);
    for (std::size_t i = 0; i < 2 * kBlockBytes; ++i) pattern_ += static_cast<char>(i % 251);
    tasks_.spawn(server_->run());
  }
  ~OutboundClient() override {
    ::unsetenv("https_proxy");
    client_.reset();
    is_over_ = true;
    over_.notify_all();
    run(server_->stop(clock_.now()));
    (void)run(tasks_.join());
  }

  Task<void> serve(http::Exchange& exchange) {
    const std::string& target = exchange.request().target;
    http::ResponseHead head;
    head.headers.add("x-request", exchange.request().method + " " + target);
    EXPECT_EQ(exchange.request().headers.get("expect"), "");
    if (target == "/hang") {
      if (!is_over_) co_await over_.wait();
    } else if (target == "/drop") {
      ++dropped_count_;
      exchange.abort();
    } else if (target == "/reject") {
      head.status = 403;
      (void)co_await exchange.respond(head, Buffer::copy_of("denied"));
    } else if (target == "/large" || target == "/chunked" || target == "/cut") {
      std::optional<std::uint64_t> length;
      if (target != "/chunked") length = kBlocks * kBlockBytes;
      exchange.begin(head, length);
      const BufferChain block{Buffer::copy_of(pattern_).slice(kBlockBytes)};
      for (blocks_sent_ = 0; blocks_sent_ < kBlocks; ++blocks_sent_) {
        const Result<void> written = co_await exchange.write(block);
        if (!written || target == "/cut") co_return;
      }
      (void)co_await exchange.finish();
    } else {
      (void)co_await exchange.send_continue();
      BufferChain echo;
      while (!exchange.body().is_at_end()) {
        const Result<Buffer> piece = co_await exchange.body().read(kBlockBytes);
        if (!piece) co_return;
        echo.append(piece.value());
      }
      (void)co_await exchange.respond(head, echo.flatten());
    }
  }

  template <class T>
  T run(Task<T> task) {
    return run_until_done(host_.loop, std::move(task));
  }
  void configure(Options options) {
    client_ = *make_client(host_.environment(), std::move(options));
  }
  Result<Response> fetch(Request request) {
    return run(client_->fetch(std::move(request), 8 << 20));
  }
  Result<Response> get(const std::string& path) { return fetch({"GET", origin_ + path}); }

  ProductionHost host_{1, 1};
  Clock& clock_ = host_.loop.clock();
  TaskGroup tasks_{host_.loop.executor(), clock_};
  Signal over_{clock_};
  bool is_over_ = false;
  std::string pattern_;
  std::size_t blocks_sent_ = 0;
  std::size_t dropped_count_ = 0;
  std::unique_ptr<http::Server> server_ = *http::Server::listen(
      host_.environment(), {}, [this](http::Exchange& exchange) { return serve(exchange); });
  const std::string address_ = fmt::format("127.0.0.1:{}", server_->port());
  const std::string origin_ = "http://" + address_;
  std::unique_ptr<Client> client_ = *make_client(host_.environment(), {});
};

TEST_F(OutboundClient, all_methods_share_one_connection_and_keep_their_path) {
  for (const std::string method : {"GET", "HEAD", "PUT", "POST", "DELETE"}) {
    const Buffer body = Buffer::take(std::string(method == "PUT" ? 5 << 20 : 0, 'x'));
    const auto response = fetch({method, origin_ + "/a/../%2F?b", {}, body});
    ASSERT_TRUE(response) << response.error().detail;
    EXPECT_EQ(response->headers.get("x-request"), method + " /a/../%2F?b");
    EXPECT_TRUE(response->body.text() == body.text());
  }
  EXPECT_EQ(server_->stats().accepted, 1U);
}

// Fails if it is read beyond its bytes.
struct PiecewiseBody final : Body {
  explicit PiecewiseBody(std::string_view bytes) : unread(bytes) {}
  Task<Result<Buffer>> read(std::size_t max_bytes) override {
    if (unread.empty()) co_return ErrorCode::Corruption;
    const std::string_view piece = unread.substr(0, max_bytes).substr(0, 70'001);
    unread.remove_prefix(piece.size());
    co_return Buffer::copy_of(piece);
  }
  std::string_view unread;
};

TEST_F(OutboundClient, an_upload_is_streamed_and_fails_with_its_body) {
  const auto upload = [this](const char* path, std::size_t size_bytes) {
    PiecewiseBody body{pattern_};
    return fetch({.method = "PUT", .url = origin_ + path, .upload = {&body, size_bytes}});
  };
  EXPECT_TRUE(upload("/", pattern_.size()).value().body.text() == pattern_);
  EXPECT_EQ(upload("/", pattern_.size() + 1).error().code, ErrorCode::Corruption);
  EXPECT_EQ(upload("/reject", pattern_.size()).value().status, 403U);
}

TEST_F(OutboundClient, only_a_repeatable_request_is_sent_again_on_a_new_connection) {
  for (const bool is_repeatable : {true, false}) {
    ASSERT_TRUE(get("/"));
    dropped_count_ = 0;
    const auto response =
        fetch({.method = "DELETE", .url = origin_ + "/drop", .is_repeatable = is_repeatable});
    EXPECT_EQ(response.error().code, ErrorCode::Io);
    EXPECT_EQ(dropped_count_, is_repeatable ? 2U : 1U);
  }
}

TEST_F(OutboundClient, an_unread_body_holds_back_its_server_but_no_other_request) {
  for (const char* path : {"/large", "/chunked"}) {
    const Response response = run(client_->send({"GET", origin_ + path})).value();
    for (std::size_t i = 0; i < kBlocks; ++i) ASSERT_TRUE(get("/"));
    EXPECT_LT(blocks_sent_, kBlocks);
    std::size_t offset = 0;
    for (std::size_t size = 1;; size = size * 7 % kBlockBytes) {
      const Buffer piece = run(response.stream->read(size)).value();
      if (piece.empty()) break;
      ASSERT_LE(piece.size(), size);
      ASSERT_TRUE(piece.text() == std::string_view{pattern_}.substr(offset % 251, piece.size()));
      offset += piece.size();
    }
    EXPECT_EQ(offset, kBlocks * kBlockBytes);
  }
}

TEST_F(OutboundClient, a_cut_or_oversized_body_is_an_error) {
  EXPECT_EQ(get("/cut").error().code, ErrorCode::Io);
  const Response cut = run(client_->send({"GET", origin_ + "/cut"})).value();
  EXPECT_FALSE(run(cut.stream->read(2 * kBlockBytes)).value().empty());  // lets a caller resume
  EXPECT_EQ(run(cut.stream->read(1)).error().code, ErrorCode::Io);
  EXPECT_THAT(get("/chunked").error().detail, HasSubstr("too large"));
  EXPECT_TRUE(get("/"));
}

TEST_F(OutboundClient, the_response_to_a_rejected_upload_is_returned) {
  for (const std::size_t size_bytes : {900'000U, 9'000'000U}) {
    const auto response =
        fetch({"PUT", origin_ + "/reject", {}, Buffer::take(std::string(size_bytes, 'x'))});
    EXPECT_EQ(response.value().status, 403U);
  }
}

TEST_F(OutboundClient, a_silent_server_times_out) {
  for (const Options& options : {Options{.idle_timeout = 20ms}, Options{.request_timeout = 20ms}}) {
    configure(options);
    EXPECT_EQ(get("/hang").error().code, ErrorCode::TimedOut);
  }
}

TEST_F(OutboundClient, stop_ends_requests_and_bodies) {
  const Response open = run(client_->send({"GET", origin_ + "/large"})).value();
  clock_.call_at(clock_.now() + 5ms, [this] { client_->stop(); });
  EXPECT_EQ(get("/hang").error().code, ErrorCode::Cancelled);
  EXPECT_EQ(run(open.stream->read(1)).error().code, ErrorCode::Cancelled);
  EXPECT_EQ(get("/").error().code, ErrorCode::Cancelled);
}

TEST_F(OutboundClient, an_invalid_header_or_ca_is_rejected) {
  EXPECT_EQ(fetch({"GET", origin_, {{"a", "b\r\nc: d"}}}).error().code, ErrorCode::InvalidArgument);
  EXPECT_FALSE(make_client(host_.environment(), {.ca_pem = "not PEM"}));
}

TEST_F(OutboundClient, a_forbidden_address_is_not_reached_by_name_or_as_a_proxy) {
  ::setenv("https_proxy", address_.c_str(), 1);
  const std::string by_name = fmt::format("http://localhost:{}", server_->port());
  configure({.allows_address = [](std::string_view) { return false; }});
  for (const std::string& url : {origin_, by_name, std::string{"https://service.invalid"}})
    EXPECT_THAT(fetch({"GET", url}).error().detail, HasSubstr("is not allowed")) << url;
  // The proxy is allowed now, but must not be asked for this address.
  configure({.allows_address = [](std::string_view address) { return address == "127.0.0.1"; }});
  const std::string mapped = fmt::format("https://[::ffff:127.0.0.1]:{}", server_->port());
  EXPECT_THAT(fetch({"GET", mapped}).error().detail, HasSubstr("is not allowed"));
  EXPECT_TRUE(fetch({"GET", by_name}));
  EXPECT_EQ(server_->stats().accepted, 1U);
}

TEST_F(OutboundClient, errors_name_the_proxy_without_its_password) {
  for (const char* scheme : {"http", "unknown"}) {
    ::setenv("https_proxy", fmt::format("{}://user:secret@{}", scheme, address_).c_str(), 1);
    const Error error = fetch({"GET", "https://service.invalid/secret"}).error();
    EXPECT_EQ(error.code, ErrorCode::Unavailable);
    EXPECT_THAT(error.detail,
                HasSubstr(address_ + " from https_proxy, unless no_proxy lists service.invalid"));
    EXPECT_THAT(error.detail, Not(HasSubstr("secret")));
  }
}

}  // namespace
}  // namespace predastore::outbound
