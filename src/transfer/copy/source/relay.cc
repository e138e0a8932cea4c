#include "copy/source/relay.h"

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace predastore::copy::s3source {
namespace {

constexpr std::uint64_t kRelayedBodyMaxBytes = 11U << 20;  // in Base64, it fits into a message

// Values are in Base64, because keys and headers need not be UTF-8.
struct RelayedRequest {
  bool is_head = false;
  std::string path{};
  JsonMap<std::string> query{};
  JsonMap<std::string> headers{};
  std::string bucket{};
  bool has_bucket_path = false;
  std::uint64_t body_max_bytes = 0;
  bool explains = false;
};
BOOST_DESCRIBE_STRUCT(RelayedRequest, (),
                      (is_head, path, query, headers, bucket, has_bucket_path, body_max_bytes,
                       explains))

struct RelayedResponse {
  std::uint32_t status = 0;
  JsonMap<std::string> headers{};
  std::string body{};
  bool is_oversized = false;
  std::string error_code{};
  std::string error_message{};
  std::string signed_region{};
};
BOOST_DESCRIBE_STRUCT(RelayedResponse, (),
                      (status, headers, body, is_oversized, error_code, error_message,
                       signed_region))

std::string pack_value(std::string_view bytes) { return to_base64(as_bytes(bytes)); }

Result<std::string> unpack_value(std::string_view text) {
  if (auto bytes = from_base64(text)) return *std::move(bytes);
  return make_error(ErrorCode::InvalidArgument, "a forwarded message has invalid Base64");
}

}  // namespace

std::string encode_relayed(const Request& request) {
  RelayedRequest sent{.is_head = request.method == "HEAD",
                      .path = pack_value(request.path),
                      .bucket = request.bucket,
                      .has_bucket_path = request.has_bucket_path,
                      .body_max_bytes = request.body_max_bytes,
                      .explains = request.explain != Explain::never};
  for (const auto& [name, value] : request.query) sent.query.emplace_back(name, pack_value(value));
  for (const auto& [name, value] : request.headers)
    sent.headers.emplace_back(name, pack_value(value));
  return encode_json(sent);
}

Result<Request> decode_relayed_request(std::string_view text) {
  RelayedRequest sent;
  PREDA_CHECK(decode_json(text, sent));
  Request request;
  request.method = sent.is_head ? "HEAD" : "GET";
  PREDA_TRY(request.path, unpack_value(sent.path));
  if (!request.path.starts_with(sent.has_bucket_path ? "/" + sent.bucket : "/"))
    return make_error(ErrorCode::InvalidArgument, "a forwarded request has an invalid path");
  for (const auto& [name, value] : sent.query) {
    PREDA_TRY(request.query[name], unpack_value(value));
  }
  for (const auto& [name, value] : sent.headers) {
    PREDA_TRY(request.headers[name], unpack_value(value));
  }
  request.bucket = std::move(sent.bucket);
  request.has_bucket_path = sent.has_bucket_path;
  request.body_max_bytes = std::min(sent.body_max_bytes, kRelayedBodyMaxBytes);
  request.explain = sent.explains ? Explain::always : Explain::never;
  return request;
}

std::string encode_relayed(const Response& response) {
  RelayedResponse sent{.status = response.status,
                       .body = pack_value(response.body.text()),
                       .is_oversized = response.is_oversized,
                       .error_code = response.error.code,
                       .error_message = response.error.message,
                       .signed_region = response.signed_region};
  for (const http::Header& field : response.headers.entries())
    sent.headers.emplace_back(field.name, pack_value(field.value));
  return encode_json(sent);
}

Result<Response> decode_relayed_response(std::string_view text) {
  RelayedResponse sent;
  PREDA_CHECK(decode_json(text, sent));
  PREDA_TRY(std::string body, unpack_value(sent.body));
  Response response{.status = sent.status,
                    .body = Buffer::take(std::move(body)),
                    .is_oversized = sent.is_oversized,
                    .error = {sent.error_code, sent.error_message},
                    .signed_region = sent.signed_region};
  for (const auto& [name, packed] : sent.headers) {
    PREDA_TRY(std::string value, unpack_value(packed));
    response.headers.add(name, std::move(value));
  }
  return response;
}

}  // namespace predastore::copy::s3source
