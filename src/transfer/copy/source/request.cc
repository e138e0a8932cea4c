#include "copy/source/request.h"

#include "copy/source/version_checks.h"
#include "s3wire/range.h"

namespace predastore::copy::s3source {
namespace {

// A server that changes the encoding also changes or omits the length, or weakens the ETag.
bool has_stored_bytes(const Response& response, std::uint64_t stored_bytes) {
  if (response.headers.get("etag").starts_with("W/")) return false;
  if (const auto range = parse_content_range(response.headers.get("content-range")))
    return range->total_bytes == stored_bytes;
  const auto length = s3::parse_decimal(response.headers.get("content-length"));
  return length && (stored_bytes == kAnySize || length == stored_bytes);
}

// Google Cloud Storage, Cloudflare R2 and some proxies decompress an object whose Content-Encoding
// the client does not accept. Accepting encodings from the start would make other proxies compress.
Task<Result<Response>> send_for_stored_bytes(s3client::Client& client, const Request& request,
                                             s3client::RetryBudget& budget) {
  PREDA_CO_TRY(Response response, co_await client.send(request, budget));
  if (!request.stored_bytes || !response.is_success() ||
      has_stored_bytes(response, *request.stored_bytes))
    co_return response;
  response.connection.reset();
  Request accepting = request;
  accepting.accepts_encodings = true;
  PREDA_CO_TRY(response, co_await client.send(accepting, budget));
  if (response.headers.find("content-encoding") == nullptr ||
      has_stored_bytes(response, *request.stored_bytes))
    co_return response;
  response.connection.reset();  // it may have been compressed in transit
  co_return co_await client.send(request, budget);
}

bool needs_explanation(const Request& request, const Response& response) {
  if (response.is_success() || !response.error.code.empty() || is_retryable(response)) return false;
  if (request.explain != Explain::unless_absent) return request.explain == Explain::always;
  return response.status != 404 && response.status != 405;
}

}  // namespace

Request bucket_request(const std::string& bucket, std::string_view permission) {
  return Request{{.path = "/" + bucket, .bucket = bucket, .has_bucket_path = true}, permission};
}

Request object_request(const SourceBucket& bucket, const std::string& key,
                       const std::string& version_id) {
  Request request = bucket_request(bucket.name, "s3:GetObject");
  request.path.append("/").append(key);
  if (!version_id.empty() && (bucket.was_versioned || version_id != kNullVersionId)) {
    request.query["versionId"] = version_id;
    request.permission = "s3:GetObjectVersion";
  }
  return request;
}

Request first_byte_request(Request request) {
  request.method = "GET";
  request.headers["range"] = "bytes=0-0";
  request.body_max_bytes = 1;
  return request;
}

Result<s3client::ClientOptions> client_options(const SourceSpec& spec) {
  s3client::ClientOptions options{
      .region = spec.region,
      .credentials = {spec.access_key_id, spec.secret_access_key, spec.session_token},
      .is_virtual_hosted = spec.is_virtual_hosted};
  PREDA_TRY(options.endpoint, outbound::parse_endpoint(spec.endpoint));
  options.http.ca_pem = spec.ca_pem;
  return options;
}

Task<Result<Response>> send_request(s3client::Client& client, const Request& request,
                                    s3client::RetryBudget& budget) {
  PREDA_CO_TRY(Response response, co_await send_for_stored_bytes(client, request, budget));
  if (!needs_explanation(request, response)) co_return response;
  const Request probe = first_byte_request(request);
  PREDA_CO_TRY(response, co_await client.send(probe, budget));
  if (!response.is_success() && response.status != 416) co_return response;
  // The object is readable now, for example because the GET has revealed the region.
  co_return co_await send_for_stored_bytes(client, request, budget);
}

}  // namespace predastore::copy::s3source
