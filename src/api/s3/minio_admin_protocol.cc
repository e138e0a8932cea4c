#include "s3/minio_admin_protocol.h"

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <optional>
#include <utility>
#include <variant>

#include "base/text.h"
#include "base/utf8.h"
#include "s3/error_translation.h"
#include "s3/gateway_trace.h"
#include "s3/router.h"
#include "s3/throttling/paced_exchange.h"

namespace predastore::s3 {
namespace {

constexpr std::size_t kMinioAdminBodyMaxBytes = std::size_t{128} << 10;
constexpr std::string_view kMinioAdminListParameters = "user users userDNs group policy";

bool has_payload_hash(const http::RequestHead& head) {
  return from_hex(head.headers.get("x-amz-content-sha256")).value_or("").size() == 32;
}

S3Error minio_admin_body_error(const RequestBody& body) {
  const std::optional<AuthError>& failure = body.failure();
  if (!failure) return S3Error{S3Code::IncompleteBody};
  if (failure->kind != AuthErrorKind::EntityTooLarge) return from_auth_error(*failure);
  return {S3Code::EntityTooLarge, "The body of an admin request must not exceed 128 KiB."};
}

// A body that is read only if the service asks for it.
struct DeferredBody {
  RequestBody& source;
  DocumentLease& memory;
  DocumentLease::Requester requester;
  std::optional<S3Error> failure{};
  std::size_t size_bytes = 0;

  Task<Result<std::string>> read() {
    const auto admitted = as_s3(co_await memory.begin_body(requester, kMinioAdminBodyMaxBytes));
    if (!admitted) {
      failure = admitted.error();
      co_return make_error(ErrorCode::Unavailable, "no memory is free for the body");
    }
    const Result<Buffer> body = co_await source.read_all(kMinioAdminBodyMaxBytes);
    memory.end_transfer();
    if (!body) {
      failure = minio_admin_body_error(source);
      co_return body.error();
    }
    size_bytes = body->size();
    co_return std::string{body->text()};
  }
};

}  // namespace

// The path also names objects of the bucket "minio". Admin clients sign for the empty region, so
// the owner of that bucket cannot receive their requests. Other forms of signature never reach the
// admin API: Version 2 does not cover the query, and applications presign URLs for their users.
Task<S3Result<bool>> Gateway::is_minio_admin(const http::RequestHead& head) {
  const std::string_view authorization = head.headers.get("authorization");
  const std::string_view route = head.path().substr(kMinioAdminPath.size());
  const bool has_version = route.size() > 2 && route[0] == 'v' && route[2] == '/';
  if (!options_.minio_admin_service || !has_version ||
      !authorization.starts_with("AWS4-HMAC-SHA256 ") ||
      bucket_of_host(head.headers.get("host"), options_.domains))
    co_return false;
  if (authorization.find("//s3/aws4_request") != std::string_view::npos) co_return true;
  // Admin clients sign their bodies. The console, which signs a browser's requests, does not.
  if (!has_payload_hash(head)) co_return false;
  const Instant deadline = services_.env.clock.now() + options_.auth_timeout;
  const std::string name = "minio";
  const auto bucket = co_await authorizer_.find_bucket(name, Freshness::current, deadline);
  if (!bucket && bucket.error().code != S3Code::NoSuchBucket) co_return bucket.error();
  co_return !bucket;
}

Task<S3Result<MinioAdminResponse>> Gateway::call_minio_admin(http::Exchange& exchange,
                                                             Trace& trace) {
  const http::RequestHead& head = exchange.request();
  Clock& clock = services_.env.clock;
  PREDA_CO_TRY(const ParsedRequest parsed, ParsedRequest::parse(head, kMinioAdminListParameters));
  AuthOutcome outcome =
      co_await authenticator_.authenticate(exchange, parsed, clock.now() + options_.auth_timeout);
  if (const AuthError* refused = std::get_if<AuthError>(&outcome))
    co_return from_auth_error(*refused);
  auto& authenticated = *std::get<std::unique_ptr<AuthenticatedRequest>>(outcome);
  trace.caller = authenticated.signer().credential;
  PREDA_CO_CHECK(throttle(trace));
  if (!has_payload_hash(head))
    co_return S3Error{S3Code::InvalidRequest,
                      "An admin request must have the hash of its body in x-amz-content-sha256."};
  DeferredBody body{authenticated.body(),
                    *trace.document_memory,
                    {.account = trace.account_id(), .user = trace.caller.identity->unique_id}};

  MinioAdminRequest request;
  request.method = head.method;
  request.route = head.path().substr(kMinioAdminPath.size());
  request.query = parsed.query();
  request.read_body = [&body] { return body.read(); };
  request.identity = trace.caller.identity;
  request.session_token = parsed.headers().get(kSecurityTokenHeader);
  request.context = context_of(client_of(exchange, options_.trusted_proxies), head.headers,
                               clock.wall_now(), options_.region);
  request.release_turn = [this, &trace] { turns_.end(*trace.exchange, false); };
  MinioAdminResponse response = co_await options_.minio_admin_service(std::move(request));
  if (body.failure) co_return *body.failure;
  trace.bytes_in = body.size_bytes;
  co_return response;
}

Task<S3Result<Reply>> Gateway::serve_minio_admin(http::Exchange& exchange, Trace& trace) {
  trace.api = "minio-admin";
  S3Result<MinioAdminResponse> served = co_await call_minio_admin(exchange, trace);
  MinioAdminResponse response;
  if (served) {
    response = *std::move(served);
  } else {
    const S3Error& error = served.error();
    response = {error.status(), std::string{error.text()}, error.name()};
    trace.note_error(error);
  }
  trace.operation = response.operation;
  trace.code = response.error_code;
  trace.checks = std::move(response.checks);
  trace.change = std::move(response.change);
  Reply reply;
  reply.status = response.status;
  reply.headers.add("Content-Type", "application/json");
  if (reply.status == 503) reply.headers.add("Retry-After", "1");
  reply.body = std::move(response.body);
  if (!response.error_code.empty()) {
    trace.api_message = reply.body;
    boost::json::object error;
    error["Code"] = response.error_code;
    error["Message"] = to_valid_utf8(reply.body);
    error["Resource"] = exchange.request().path();
    error["RequestId"] = trace.request_id;
    reply.body = boost::json::serialize(error);
  }
  co_return reply;
}

}  // namespace predastore::s3
