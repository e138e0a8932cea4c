#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "http/server.h"

namespace predastore::console {

// A request to the S3 gateway on behalf of a browser. It has the browser's connection, but its own
// head. Subclasses receive the response.
class GatewayExchange : public http::Exchange, private http::BodyReader {
 public:
  // `content` replaces the body of the browser's request.
  GatewayExchange(http::Exchange& connection, http::RequestHead head, std::optional<Buffer> content)
      : connection_(connection), head_(std::move(head)), content_(std::move(content)) {}

  Task<void> send_to(const http::Handler& gateway) {
    co_await gateway(*this);
    tell_waits({});
  }

  const http::RequestHead& request() const override { return head_; }
  const std::string& remote_address() const override { return connection_.remote_address(); }
  bool is_tls() const override { return connection_.is_tls(); }
  const std::string& peer_certificate_pem() const override {
    return connection_.peer_certificate_pem();
  }
  http::TlsSession tls_session() const override { return connection_.tls_session(); }
  bool is_waiting_for_continue() const override { return connection_.is_waiting_for_continue(); }
  Task<Result<void>> send_continue() override { return connection_.send_continue(); }
  http::BodyReader& body() override {
    if (content_) return *this;
    return connection_.body();
  }
  bool is_body_buffered() const override { return content_.has_value(); }
  bool is_given_up() const override { return connection_.is_given_up(); }
  void tell_waits(std::function<void(bool)> told) override {
    connection_.tell_waits(std::move(told));
  }

 protected:
  http::Exchange& browser() const { return connection_; }

 private:
  Task<Result<Buffer>> read(std::size_t max_bytes) override {
    Buffer piece =
        content_->slice(read_bytes_, std::min(max_bytes, content_->size() - read_bytes_));
    read_bytes_ += piece.size();
    co_return piece;
  }
  http::BodyFraming framing() const override {
    return {content_->empty() ? http::Framing::none : http::Framing::content_length,
            content_->size()};
  }
  bool is_at_end() const override { return read_bytes_ == content_->size(); }

  http::Exchange& connection_;
  http::RequestHead head_;
  std::optional<Buffer> content_;
  std::size_t read_bytes_ = 0;
};

}  // namespace predastore::console
