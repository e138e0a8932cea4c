#include "cli/bench/connection.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"
#include "digest/hash.h"
#include "env/text_file.h"
#include "s3client/documents.h"
#include "s3wire/sigv4.h"

namespace predastore::cli::bench {

namespace {

constexpr std::size_t kPieceBytes = 1 << 20;
constexpr std::size_t kTextMaxBytes = 4 << 20;

}  // namespace

Result<Endpoint> parse_endpoint(const std::string& text) {
  return outbound::parse_endpoint(text.find("://") == std::string::npos ? "http://" + text : text);
}

http::RequestHead Connection::sign(const Call& call) const {
  std::string payload_hash = "UNSIGNED-PAYLOAD";
  if (options_.sign_payload) {
    payload_hash = call.body_bytes > 0
                       ? pattern_.sha256_hex(call.key, call.pattern_offset_bytes, call.body_bytes)
                       : to_hex(as_bytes(digest::sha256(std::string_view{call.text})));
  }
  http::RequestHead head;
  head.method = call.method;
  head.target = call.query.empty() ? call.path : call.path + "?" + call.query;
  head.headers.add("host", endpoint_.authority);
  head.headers.add("x-amz-content-sha256", std::move(payload_hash));
  if (call.creates_object && !options_.sse.empty())
    head.headers.add("x-amz-server-side-encryption", options_.sse);
  if (!call.copy_source.empty()) head.headers.add("x-amz-copy-source", call.copy_source);
  s3::sign_request(head, {options_.access_key_id, options_.secret_access_key}, options_.region,
                   env_.clock.wall_now());
  if (call.range.has_value()) head.headers.add("Range", *call.range);
  if (!call.content_md5.empty()) head.headers.add("Content-MD5", call.content_md5);
  return head;
}

Task<Result<void>> Connection::connect() {
  http::ClientOptions options;
  if (options_.timeout > Duration{}) options.connect_timeout = options_.timeout;
  if (endpoint_.is_https) {
    options.tls.emplace();
    if (const auto pem = load_text(options_.ca_file)) options.tls->ca_pem = *pem;
  }
  PREDA_CO_TRY(client_, co_await http::Client::connect(env_, endpoint_.server.host,
                                                       endpoint_.server.port, std::move(options)));
  co_return Result<void>{};
}

Task<Result<void>> Connection::write_body(const Call& call) {
  if (!call.text.empty()) {
    BufferChain chain(Buffer::copy_of(std::string_view{call.text}));
    co_return co_await client_->write(std::move(chain));
  }
  for (std::uint64_t at = 0; at < call.body_bytes;) {
    const auto count =
        static_cast<std::size_t>(std::min<std::uint64_t>(call.body_bytes - at, kPieceBytes));
    BufferChain chain = pattern_.bytes(call.key, call.pattern_offset_bytes + at, count);
    PREDA_CO_CHECK(co_await client_->write(std::move(chain)));
    at += count;
  }
  co_return Result<void>{};
}

Task<Result<void>> Connection::read_body(const Call& call, Answer* answer) {
  const bool is_text = call.wants_text || answer->status >= 300;
  const bool is_compared = options_.verify && !is_text && !call.key.empty();
  while (true) {
    PREDA_CO_TRY(Buffer piece, co_await client_->body().read(kPieceBytes));
    if (piece.empty()) break;
    if (is_text && answer->text.size() + piece.size() <= kTextMaxBytes)
      answer->text += piece.text();
    if (is_compared &&
        !pattern_.matches(call.key, call.pattern_offset_bytes + answer->body_bytes, piece.bytes()))
      co_return make_error(ErrorCode::Corruption, "data mismatch in object " + call.key);
    answer->body_bytes += piece.size();
  }
  co_return Result<void>{};
}

Task<Result<Answer>> Connection::send_once(Call call) {
  if (client_ == nullptr) {
    PREDA_CO_CHECK(co_await connect());
  }
  const Instant begun = env_.clock.now();
  const std::uint64_t length = call.text.empty() ? call.body_bytes : call.text.size();
  PREDA_CO_CHECK(co_await client_->begin(sign(call), length));
  // A server may answer and close before it has taken all: then the answer counts.
  const Result<void> written = co_await write_body(call);
  Result<http::ResponseHead> head = co_await client_->finish();
  if (!head && !written) co_return written.error();
  if (!head) co_return head.error();
  Answer answer;
  answer.status = head->status;
  answer.etag = std::string(head->headers.get("etag"));
  answer.first_byte = env_.clock.now() - begun;
  PREDA_CO_CHECK(co_await read_body(call, &answer));
  co_return answer;
}

Task<Result<Answer>> Connection::send(Call call) {
  Clock::TimerId timer = 0;
  if (options_.timeout > Duration{}) {
    timer = env_.clock.call_at(env_.clock.now() + options_.timeout, [this] {
      if (client_ != nullptr) client_->close();
    });
  }
  Result<Answer> answer = co_await send_once(std::move(call));
  env_.clock.cancel(timer);
  if (client_ != nullptr && (!answer || !client_->is_reusable())) client_.reset();
  if (!answer && answer.error().code == ErrorCode::Unavailable) answer.error().code = ErrorCode::Io;
  if (!answer || answer->status < 300) co_return answer;
  Error error = make_error(answer->status == 503 ? ErrorCode::Unavailable : ErrorCode::Internal,
                           std::to_string(answer->status));
  if (const auto reported = s3client::parse_service_error(answer->text)) {
    error.detail.append(" ").append(reported->code);
    if (reported->code.starts_with("BucketAlready")) error.code = ErrorCode::AlreadyExists;
  }
  co_return error;
}

}  // namespace predastore::cli::bench
