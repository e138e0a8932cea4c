#include "copy/source/requester.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "copy/source/version_checks.h"
#include "s3wire/range.h"

namespace predastore::importer::s3source {
namespace {

bool is_signable(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

Result<void> check_credentials(const SourceSpec& spec) {
  const auto invalid = [](const char* text) {
    return make_error(ErrorCode::InvalidArgument, text);
  };
  if (spec.access_key_id.empty() || spec.secret_access_key.empty())
    return invalid("the source needs an access key and a secret key");
  // MinIO's keys are user names, which may contain more than ASCII.
  if (std::ranges::any_of(spec.access_key_id, [](unsigned char c) { return c < ' ' || c == 0x7f; }))
    return invalid("the source's access key contains a control character");
  if (!is_signable(spec.session_token))
    return invalid("the source's session token contains white space or a control character");
  if (!is_signable(spec.region) || spec.region.find_first_of("/,") != std::string::npos)
    return invalid("the source's region is not a valid region name");
  return {};
}

// A server that changes the encoding also changes or omits the length, or weakens the ETag.
bool has_stored_bytes(const Response& response, std::uint64_t stored_bytes) {
  if (response.headers.get("etag").starts_with("W/")) return false;
  if (const auto range = parse_content_range(response.headers.get("content-range")))
    return range->total_bytes == stored_bytes;
  return s3::parse_decimal(response.headers.get("content-length")) == stored_bytes;
}

}  // namespace

Result<std::unique_ptr<Requester>> Requester::create(Environment env, SourceSpec spec,
                                                     SourceOptions options) {
  s3client::ClientOptions client{
      .region = spec.region,
      .credentials = {spec.access_key_id, spec.secret_access_key, spec.session_token},
      .is_virtual_hosted = spec.is_virtual_hosted,
      .user_agent = "predastore-import",
      .retry_timeout = options.retry_timeout};
  PREDA_TRY(client.endpoint, outbound::parse_endpoint(spec.endpoint));
  PREDA_CHECK(check_credentials(spec));
  if (spec.is_virtual_hosted && !client.endpoint.ip_address.empty())
    return make_error(ErrorCode::InvalidArgument,
                      "--virtual-hosted needs a host name in the source's URL, not an IP address");
  client.http.ca_pem = spec.ca_pem;
  client.http.skips_invalid_headers = false;  // they may be the metadata of an object
  client.http.connect_timeout = std::clamp<Duration>(options.retry_timeout, 2s, 10s);
  client.http.idle_timeout = std::clamp<Duration>(2 * options.retry_timeout, 10s, 60s);
  client.http.connections_max = std::max<std::size_t>(options.connections_max, 1);
  PREDA_TRY(auto created, s3client::Client::create(env, std::move(client)));
  return std::make_unique<Requester>(std::move(created));
}

Task<Result<Response>> Requester::send(const Request& request) {
  RetryBudget budget = new_budget();
  co_return co_await send(request, budget);
}

// Google Cloud Storage, Cloudflare R2 and some proxies decompress an object whose Content-Encoding
// the client does not accept. Accepting encodings from the start would make other proxies compress.
Task<Result<Response>> Requester::send(const Request& request, RetryBudget& budget) {
  PREDA_CO_TRY(Response response, co_await send_with_retries(request, budget));
  if (!request.stored_bytes || !response.is_success() ||
      has_stored_bytes(response, *request.stored_bytes))
    co_return response;
  response.connection.reset();
  Request accepting = request;
  accepting.accepts_encodings = true;
  PREDA_CO_TRY(response, co_await send_with_retries(accepting, budget));
  if (response.headers.find("content-encoding") == nullptr ||
      has_stored_bytes(response, *request.stored_bytes))
    co_return response;
  response.connection.reset();  // it may have been compressed in transit
  co_return co_await send_with_retries(request, budget);
}

Task<Result<Response>> Requester::send_with_retries(const Request& request, RetryBudget& budget) {
  Result<Response> response = co_await client_->send(request, budget);
  if (is_stopped()) co_return s3client::stopped_error();
  if (!response) {
    const bool uses_tls = client_->options().endpoint.is_https;
    co_return failure(request,
                      diagnose_network_error(response.error(), uses_tls, client_->was_reached()));
  }
  if (server_kind_ == ServerKind::unknown) server_kind_ = server_kind_of(*response);
  if (is_retryable(*response)) co_return failure(request, *response);
  co_return response;
}

Task<Result<Response>> Requester::send_head(const Request& request) {
  PREDA_CO_TRY(Response response, co_await send(request));
  if (response.is_success() || !response.error.code.empty()) co_return response;
  const Request probe = first_byte_request(request);
  PREDA_CO_TRY(response, co_await send(probe));
  if (!response.is_success() && response.status != 416) co_return response;
  // The object is readable now, for example because the GET has revealed the region.
  co_return co_await send(request);
}

Task<Result<void>> Requester::back_off(const Request& request, RetryBudget& budget, Error cause) {
  const bool may_retry = co_await client_->back_off(budget, Duration::zero());
  if (is_stopped()) co_return s3client::stopped_error();
  if (!may_retry) co_return failure(request, cause);
  co_return Result<void>{};
}

Error Requester::failure(const Request& request, const Error& cause) const {
  // A property of the version, not of the request. Reports show it next to the key.
  if (cause.code == ErrorCode::Unsupported) return cause;
  return make_error(
      cause.code,
      fmt::format("{} {}{} failed: {}", request.method, client_->options().endpoint.origin,
                  s3client::printable(s3client::encoded_target(request.path, request.query)),
                  cause.detail));
}

Error Requester::failure(const Request& request, const Response& response) const {
  return failure(request, error_of_response(request, response));
}

}  // namespace predastore::importer::s3source
