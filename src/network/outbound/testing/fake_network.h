#pragma once

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "http/server.h"
#include "outbound/client.h"

namespace predastore::outbound {

// One request in memory, as a server's handler sees it. It collects the response.
class FakeExchange final : public http::Exchange, private http::BodyReader {
 public:
  FakeExchange(const Url& url, Request sent)
      : head_{sent.method, url.target.empty() ? "/" : url.target, 1, std::move(sent.headers)},
        unread_(std::move(sent.body)),
        is_tls_(url.is_https) {
    if (head_.headers.find("host") == nullptr) head_.headers.add("host", url.authority);
    if (unread_.empty() && sent.method != "PUT" && sent.method != "POST") return;
    head_.headers.set("content-length", std::to_string(unread_.size()));
    framing_ = {http::Framing::content_length, unread_.size()};
  }

  const http::RequestHead& request() const override { return head_; }
  const std::string& remote_address() const override { return address_; }
  bool is_tls() const override { return is_tls_; }
  const std::string& peer_certificate_pem() const override { return no_certificate_; }
  bool is_waiting_for_continue() const override { return false; }
  Task<Result<void>> send_continue() override { co_return Result<void>{}; }
  http::BodyReader& body() override { return *this; }
  Task<Result<void>> respond(http::ResponseHead head, Buffer bytes) override {
    begin(std::move(head), bytes.size());
    content.append(std::move(bytes));
    return finish();
  }
  void begin(http::ResponseHead head, std::optional<std::uint64_t> content_length) override {
    if (content_length) head.headers.set("content-length", std::to_string(*content_length));
    response = std::move(head);
  }
  Task<Result<void>> write(BufferChain chain) override {
    content.append(chain);
    co_return Result<void>{};
  }
  Task<Result<void>> finish() override {
    is_complete = has_ended = true;
    co_return Result<void>{};
  }
  void abort() override { has_ended = true; }
  bool is_given_up() const override { return false; }
  bool has_begun() const override { return response.has_value(); }
  bool has_sent_head() const override { return is_complete || !content.empty(); }

  static Buffer take_front(Buffer& bytes, std::size_t max_bytes) {
    const std::size_t size_bytes = std::min(max_bytes, bytes.size());
    return std::exchange(bytes, bytes.slice(size_bytes)).slice(0, size_bytes);
  }

  std::optional<http::ResponseHead> response;
  BufferChain content;
  bool is_complete = false;
  bool has_ended = false;

 private:
  Task<Result<Buffer>> read(std::size_t max_bytes) override {
    co_return take_front(unread_, max_bytes);
  }
  http::BodyFraming framing() const override { return framing_; }
  bool is_at_end() const override { return unread_.empty(); }

  http::RequestHead head_;
  Buffer unread_;
  bool is_tls_;
  http::BodyFraming framing_;
  std::string address_ = "192.0.2.1:1024";
  std::string no_certificate_;
};

// Hands requests to handlers in this process. All clients and handlers run on one thread. A handler
// that does not finish its response breaks the connection, and one that hangs causes a timeout.
class FakeNetwork final : public Network {
 public:
  // `handler` runs on `executor`, and serves all ports of the host.
  void serve(const std::string& host, Executor executor, http::Handler handler) {
    servers_[host] = {std::move(executor), std::move(handler)};
  }
  // Later requests cannot connect. Call it before the handler's executor ends.
  void remove(const std::string& host) { servers_.erase(host); }
  // The clients of the machine with this clock cannot connect. Null: all can.
  void cut_off(const Clock* clock) { cut_off_ = clock; }

  std::unique_ptr<Client> make_client(Environment env, Options options) override {
    return std::make_unique<FakeClient>(*this, env.clock, std::move(options));
  }

 private:
  struct FakeBody final : Body {
    explicit FakeBody(const bool& stopped) : is_stopped(stopped) {}
    Task<Result<Buffer>> read(std::size_t max_bytes) override {
      if (is_stopped) co_return ErrorCode::Cancelled;
      if (unread.empty() && !is_complete) co_return broken();
      co_return FakeExchange::take_front(unread, max_bytes);
    }
    const bool& is_stopped;
    Buffer unread;
    bool is_complete = false;
  };

  class FakeClient final : public Client {
   public:
    FakeClient(FakeNetwork& network, Clock& clock, Options options)
        : network_(network), clock_(clock), options_(std::move(options)) {}

    Task<Result<Response>> send(Request request) override {
      if (is_stopped_) co_return ErrorCode::Cancelled;
      if (network_.cut_off_ == &clock_) co_return make_error(ErrorCode::Unavailable, "no route");
      if (Body* const upload = request.upload.body) {
        PREDA_CO_TRY(const auto body, co_await upload->read_all(request.upload.size_bytes));
        request.body = body.value_or(Buffer{});
      }
      PREDA_CO_TRY(const auto exchange, network_.start(std::move(request), options_));
      // Polling lets either side crash without leaving the other a dangling reference.
      const Instant deadline =
          clock_.now() + options_.request_timeout.value_or(options_.idle_timeout);
      for (Duration pause = 1ms; !exchange->has_ended; pause += 1ms) {
        if (clock_.now() >= deadline) co_return make_error(ErrorCode::TimedOut, "timed out");
        co_await sleep_for(clock_, pause);
        if (is_stopped_) co_return ErrorCode::Cancelled;
      }
      if (!exchange->response) co_return broken();
      auto stream = std::make_unique<FakeBody>(is_stopped_);
      if (exchange->request().method != "HEAD") stream->unread = exchange->content.flatten();
      stream->is_complete = exchange->is_complete;
      Response response{exchange->response->status, exchange->response->headers, std::move(stream)};
      co_return response;
    }
    void stop() override { is_stopped_ = true; }

   private:
    FakeNetwork& network_;
    Clock& clock_;
    Options options_;
    bool is_stopped_ = false;
  };

  static Error broken() { return make_error(ErrorCode::Io, "the server closed the connection"); }

  static Task<void> handle(http::Handler handler, std::shared_ptr<FakeExchange> exchange) {
    co_await handler(*exchange);
    exchange->has_ended = true;
  }

  Result<std::shared_ptr<FakeExchange>> start(Request request, const Options& options) {
    PREDA_TRY(const Url url, parse_url(request.url));
    if (!url.ip_address.empty() && options.allows_address &&
        !options.allows_address(url.ip_address))
      return make_error(ErrorCode::Unavailable,
                        "the address " + url.ip_address + " is not allowed");
    const auto found = servers_.find(url.server.host);
    if (found == servers_.end())
      return make_error(ErrorCode::Unavailable, "cannot connect to " + url.server.host);
    auto exchange = std::make_shared<FakeExchange>(url, std::move(request));
    boost::asio::co_spawn(found->second.first, handle(found->second.second, exchange),
                          [](const std::exception_ptr& thrown) { PREDA_ASSERT(!thrown); });
    return exchange;
  }

  std::map<std::string, std::pair<Executor, http::Handler>> servers_;
  const Clock* cut_off_ = nullptr;
};

}  // namespace predastore::outbound
