#include "importer/source/requester.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "env/utc.h"
#include "importer/source/version_checks.h"
#include "model/bucket_name.h"
#include "s3client/transport.h"
#include "s3wire/dates.h"
#include "s3wire/range.h"

namespace predastore::importer::s3source {
namespace {

constexpr const char* kDefaultSigningRegion = "us-east-1";
constexpr const char* kEmptyPayloadHash =
    "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
constexpr Duration kFirstBackoff = 50ms;
constexpr Duration kBackoffMax = 2s;
constexpr std::int64_t kRetryAfterMaxSeconds = 86'400;
constexpr std::size_t kErrorBodyMaxBytes = 64 * 1024;
constexpr std::size_t kDocumentPieceBytes = 64 * 1024;
// The default limits suit requests. Each entry of user metadata is a header field.
constexpr http::HeadLimits kResponseHeadLimits{.size_max_bytes = 256 * 1024, .count_max = 4096};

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

// An oversized body stays unread, so its connection is not reused.
Task<Result<void>> read_whole_body(http::BodyReader& reader, std::size_t max_bytes,
                                   Response& response) {
  BufferChain pieces;
  response.is_oversized = reader.framing().content_length > max_bytes;
  while (!response.is_oversized && !reader.is_at_end()) {
    PREDA_CO_TRY(Buffer piece, co_await reader.read(kDocumentPieceBytes));
    pieces.append(std::move(piece));
    response.is_oversized = pieces.size() > max_bytes;
  }
  if (!response.is_oversized) response.body = pieces.flatten();
  co_return Result<void>{};
}

s3client::ServiceError service_error_of(const Response& response) {
  if (auto error = s3client::parse_service_error(response.body.text())) return *std::move(error);
  // MinIO explains a failed HEAD in headers. The description is quoted.
  std::string_view description = response.headers.get("x-minio-error-desc");
  if (description.size() >= 2) description = description.substr(1, description.size() - 2);
  return {s3client::printable(response.headers.get("x-minio-error-code")),
          s3client::printable(description)};
}

// A server that changes the encoding also changes or omits the length, or weakens the ETag.
bool has_stored_bytes(const Response& response, std::uint64_t stored_bytes) {
  if (response.headers.get("etag").starts_with("W/")) return false;
  if (const auto range = parse_content_range(response.headers.get("content-range")))
    return range->total_bytes == stored_bytes;
  return s3::parse_decimal(response.headers.get("content-length")) == stored_bytes;
}

bool is_numeric_host(std::string_view host) {
  return host.find(':') != std::string_view::npos ||
         host.find_first_not_of("0123456789.") == std::string_view::npos;
}

}  // namespace

Result<std::unique_ptr<Requester>> Requester::create(Environment env, SourceSpec spec,
                                                     SourceOptions options) {
  PREDA_TRY(const s3client::Endpoint endpoint, s3client::parse_endpoint(spec.endpoint));
  PREDA_CHECK(check_credentials(spec));
  const bool uses_tls = endpoint.origin.starts_with("https:");
  const std::uint16_t default_port = uses_tls ? 443 : 80;
  PREDA_TRY(HostPort server, parse_host_port(endpoint.authority, default_port));
  if (spec.is_virtual_hosted && is_numeric_host(server.host))
    return make_error(ErrorCode::InvalidArgument,
                      "--virtual-hosted needs a host name in the source's URL, not an IP address");
  // Proxies drop a default port from Host, which would break the signature.
  std::string host_header =
      server.port == default_port ? url_host(server.host) : server.to_string();

  http::ClientOptions client;
  client.connect_timeout = std::clamp<Duration>(options.retry_timeout, 2s, client.connect_timeout);
  client.idle_timeout = std::clamp<Duration>(2 * options.retry_timeout, 10s, client.idle_timeout);
  client.head_limits = kResponseHeadLimits;
  if (uses_tls) {
    client.tls = http::TlsClientOptions{};
    client.tls->ca_pem = spec.ca_pem;
  }
  spec.endpoint = endpoint.origin;
  options.connections_max = std::max<std::size_t>(options.connections_max, 1);
  auto requester =
      std::make_unique<Requester>(env, std::move(spec), options, std::move(host_header),
                                  ConnectionPool::Target{std::move(server), std::move(client)});
  PREDA_CHECK(requester->pool_.connector_for({}));  // validates the CA
  return requester;
}

Requester::Requester(Environment env, SourceSpec spec, SourceOptions options,
                     std::string host_header, ConnectionPool::Target target)
    : env_(env),
      spec_(std::move(spec)),
      options_(options),
      host_header_(std::move(host_header)),
      pool_(env, std::move(target), options.connections_max),
      window_(env.clock, options.connections_max),
      stopped_(env.clock) {}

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
  bool may_change_region = spec_.region.empty();
  while (true) {
    Result<Response> response = co_await attempt(request, budget);
    if (is_stopped_) co_return stopped_error();
    if (!response) {
      const NetworkFailure cause = diagnose(response.error());
      if (!cause.is_retryable) co_return failure(request, cause.error);
      PREDA_CO_CHECK(co_await back_off(request, budget, cause.error, Duration::zero()));
      continue;
    }
    if (std::string region = demanded_region(*response); may_change_region && !region.empty()) {
      regions_[request.bucket] = std::move(region);
      may_change_region = false;
      continue;
    }
    if (!is_retryable(*response)) co_return response;
    const Error cause = error_of_response(request, *response);
    PREDA_CO_CHECK(co_await back_off(request, budget, cause, retry_after(*response)));
  }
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

Task<Result<Response>> Requester::attempt(const Request& request, RetryBudget& budget) {
  const Instant queued_at = env_.clock.now();
  Gate::Permit slot;
  if (request.holds_connection) {
    slot = pool_.slots().enter_beyond_limit();
  } else {
    PREDA_CO_TRY(slot, co_await pool_.slots().enter());
  }
  PREDA_CO_TRY(const Gate::Permit in_window, co_await window_.gate().enter());
  budget.deadline += env_.clock.now() - queued_at;

  const std::uint64_t epoch = window_.epoch();
  auto connection =
      std::make_unique<PooledConnection>(pool_, std::move(slot), subdomain_of(request));
  PREDA_CO_CHECK(co_await connection->open());
  Result<Response> response = co_await exchange(request, connection->client());
  if (!response && connection->is_reused() && response.error().code != ErrorCode::TimedOut) {
    // The server may close an idle connection at any time. That is not a failure.
    PREDA_CO_CHECK(co_await connection->reopen());
    response = co_await exchange(request, connection->client());
  }
  if (!response) co_return response;

  was_reached_ = true;
  if (server_kind_ == ServerKind::unknown) server_kind_ = server_kind_of(*response);
  if (is_throttled(*response)) {
    window_.on_throttled(epoch);
  } else {
    window_.on_served();
  }
  if (request.is_streamed && response->is_success()) response->connection = std::move(connection);
  co_return response;
}

Task<Result<Response>> Requester::exchange(const Request& request, http::Client& client) {
  Response response;
  response.signed_region = region_of(request.bucket);
  http::RequestHead head = signed_head(request, response.signed_region);
  PREDA_CO_CHECK(co_await client.begin(std::move(head), 0));
  PREDA_CO_TRY(http::ResponseHead received, co_await client.finish());
  response.status = received.status;
  response.headers = std::move(received.headers);
  if (request.is_streamed && response.is_success()) co_return response;
  const std::size_t max_bytes = response.is_success() ? request.body_max_bytes : kErrorBodyMaxBytes;
  PREDA_CO_CHECK(co_await read_whole_body(client.body(), max_bytes, response));
  if (!response.is_success()) response.error = service_error_of(response);
  co_return response;
}

http::RequestHead Requester::signed_head(const Request& request, const std::string& region) const {
  const std::string subdomain = subdomain_of(request);
  std::string path = request.path.substr(subdomain.size());  // "/BUCKET" is as long as "BUCKET."
  if (path.empty()) path.push_back('/');
  s3client::SigningInput input{request.method, s3client::encode_path(path),
                               s3client::encode_query(request.query), region, request.headers};
  input.headers["host"] = subdomain + host_header_;
  input.headers["x-amz-content-sha256"] = kEmptyPayloadHash;
  input.headers["x-amz-date"] = amz_date(env_.clock.wall_now());
  if (!spec_.session_token.empty()) input.headers["x-amz-security-token"] = spec_.session_token;

  http::RequestHead head;
  head.method = request.method;
  head.target = input.query.empty() ? input.path : input.path + "?" + input.query;
  head.headers.add("authorization",
                   s3client::sign_v4(input, {spec_.access_key_id, spec_.secret_access_key}));
  for (auto& [name, value] : input.headers) head.headers.add(name, std::move(value));
  // Not signed, because proxies change them.
  head.headers.add("accept-encoding",
                   request.accepts_encodings ? "gzip, deflate, br, zstd" : "identity");
  head.headers.add("user-agent", "predastore-import");
  return head;
}

// As in the AWS SDKs, a name stays in the path unless DNS and a wildcard certificate can cover it.
std::string Requester::subdomain_of(const Request& request) const {
  if (!spec_.is_virtual_hosted || !request.has_bucket_path || !is_bucket_name(request.bucket))
    return {};
  if (spec_.endpoint.starts_with("https:") && request.bucket.find('.') != std::string::npos)
    return {};
  return request.bucket + ".";
}

std::string Requester::region_of(const std::string& bucket) const {
  if (!spec_.region.empty()) return spec_.region;
  const auto found = regions_.find(bucket);
  return found == regions_.end() ? kDefaultSigningRegion : found->second;
}

Duration Requester::retry_after(const Response& response) const {
  const std::string_view text = response.headers.get("retry-after");
  std::int64_t seconds = 0;
  if (const auto number = s3::parse_decimal(text)) {
    seconds = static_cast<std::int64_t>(std::min<std::uint64_t>(*number, kRetryAfterMaxSeconds));
  } else if (const auto date = s3::parse_http_date(text)) {
    seconds = *date - env_.clock.wall_now().time_since_epoch().count() / 1000;
  }
  return std::chrono::seconds{std::clamp<std::int64_t>(seconds, 0, kRetryAfterMaxSeconds)};
}

Task<Result<void>> Requester::back_off(const Request& request, RetryBudget& budget, Error cause,
                                       Duration delay_min) {
  if (is_stopped_) co_return stopped_error();
  const Duration half =
      std::min(kFirstBackoff * (1 << std::min(budget.failures, 10U)), kBackoffMax) / 2;
  const auto jitter = env_.random.below(static_cast<std::uint64_t>(half.count()));
  const Instant resume_at =
      env_.clock.now() + std::max(half, delay_min) + Duration{static_cast<Duration::rep>(jitter)};
  // A single timeout can spend the whole budget, so the first failure is always retried.
  const bool is_first = budget.failures++ == 0 && delay_min < options_.retry_timeout;
  if (resume_at > budget.deadline && !is_first) co_return failure(request, cause);
  (void)co_await stopped_.wait_until(resume_at);
  if (is_stopped_) co_return stopped_error();
  co_return Result<void>{};
}

Error Requester::failure(const Request& request, const Error& cause) const {
  // A property of the version, not of the request. Reports show it next to the key.
  if (cause.code == ErrorCode::Unsupported) return cause;
  return make_error(cause.code,
                    fmt::format("{} {}{} failed: {}", request.method, spec_.endpoint,
                                s3client::printable(encoded_target(request)), cause.detail));
}

Error Requester::failure(const Request& request, const Response& response) const {
  return failure(request, error_of_response(request, response));
}

NetworkFailure Requester::diagnose(const Error& cause) const {
  return diagnose_network_error(cause, spec_.endpoint.starts_with("https:"), was_reached_);
}

void Requester::stop() {
  is_stopped_ = true;
  window_.gate().close();
  pool_.stop();
  stopped_.notify_all();
}

}  // namespace predastore::importer::s3source
