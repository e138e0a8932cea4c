#include "s3client/client.h"

#include <fmt/format.h>

#include <optional>
#include <set>
#include <utility>

#include "base/text.h"
#include "digest/hash.h"
#include "env/utc.h"

namespace predastore::s3client {
namespace {

// CompleteMultipartUpload can fail after the server has sent status 200. The body of a successful
// GET, however, is user data.
std::optional<ServiceError> service_error(const Request& request, const Response& response) {
  if (response.status / 100 != 2)
    return parse_service_error(response.body).value_or(ServiceError{});
  if (request.method == "GET") return std::nullopt;
  return parse_service_error(response.body);
}

bool is_retryable(const Request& request, const Result<Response>& response) {
  if (!response) return response.error().code == ErrorCode::Unavailable;
  const auto error = service_error(request, *response);
  if (!error) return false;
  const unsigned status = response->status;
  return status == 408 || status == 429 || (status >= 500 && status != 501 && status <= 504) ||
         error->code == "InternalError" || error->code == "SlowDown" ||
         error->code == "ServiceUnavailable" || error->code == "RequestTimeout" ||
         error->code == "BadDigest" || error->code == "XAmzContentSHA256Mismatch";
}

}  // namespace

Client::Client(Transport& transport, ClientOptions options)
    : transport_(transport), options_(std::move(options)) {}

Error Client::failure(const Request& request, const Error& cause) const {
  return make_error(cause.code,
                    fmt::format("{} {}{} failed: {}", request.method, options_.endpoint.origin,
                                encode_path(request.path), cause.detail));
}

Result<Response> Client::send(const Request& request) {
  SigningInput input{request.method, encode_path(request.path), encode_query(request.query),
                     options_.region, request.headers};
  input.headers["host"] = options_.endpoint.authority;
  input.headers["x-amz-content-sha256"] = to_hex(as_bytes(digest::sha256(request.body)));
  if ((request.method == "PUT" || !request.body.empty()) && !input.headers.contains("content-md5"))
    input.headers["content-md5"] = to_base64(as_bytes(digest::md5(request.body)));
  const std::string url =
      options_.endpoint.origin + input.path + (input.query.empty() ? "" : "?") + input.query;
  Duration backoff = options_.first_backoff;
  for (int attempt = 1;; ++attempt) {
    input.headers["x-amz-date"] = amz_date(options_.now());
    HttpRequest http{request.method, url, input.headers, request.body, request.is_cleanup};
    if (!options_.credentials.access_key_id.empty())
      http.headers["authorization"] = sign_v4(input, options_.credentials);
    for (const auto& [name, value] : http.headers) {
      if (value.find_first_of("\r\n") != std::string::npos)
        return failure(request, make_error(ErrorCode::InvalidArgument,
                                           "the " + name + " header contains a line break"));
    }
    Result<Response> response = transport_.send(http);
    if (attempt >= options_.attempts_max || request.is_cleanup ||
        !is_retryable(request, response)) {
      if (!response) return failure(request, response.error());
      return response;
    }
    transport_.pause(backoff);
    backoff *= 2;
  }
}

Result<Response> Client::call(const Request& request) {
  PREDA_TRY(Response response, send(request));
  const auto error = service_error(request, response);
  if (!error) return response;
  Error cause = make_error(ErrorCode::Unavailable, fmt::format("HTTP {}", response.status));
  if (response.status == 403) cause.code = ErrorCode::Unauthorized;
  if (response.status == 404) cause.code = ErrorCode::NotFound;
  if (!error->code.empty()) cause.detail.append(" ").append(error->code);
  if (!error->message.empty()) cause.detail.append(": ").append(error->message);
  const std::string region = response.header("x-amz-bucket-region");
  if (!region.empty() && region != options_.region)
    cause.detail += fmt::format(" (the bucket is in region {:.64})", encode_path(region));
  return failure(request, cause);
}

Result<void> Client::list(const ObjectName& prefix,
                          const std::function<void(const ListedObject&)>& visit) {
  Request request{"GET", "/" + prefix.bucket, {{"list-type", "2"}, {"prefix", prefix.key}}};
  std::set<std::string> token_hashes;
  for (;;) {
    PREDA_TRY(const Response response, call(request));
    const Result<ListPage> page = parse_list_page(response.body);
    if (!page) return failure(request, page.error());
    for (const ListedObject& object : page->objects) {
      if (object.key.starts_with(prefix.key)) visit(object);
    }
    if (page->next_token.empty()) return {};
    if (!token_hashes.insert(digest::md5(page->next_token)).second)
      return failure(
          request, make_error(ErrorCode::Unsupported, "the server repeated a continuation token"));
    request.query["continuation-token"] = page->next_token;
  }
}

Result<void> Client::remove(const ObjectName& name) {
  const Result<Response> response = call({"DELETE", name.path()});
  if (!response && response.error().code != ErrorCode::NotFound) return response.error();
  return {};
}

}  // namespace predastore::s3client
