#include "s3client/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/text.h"
#include "digest/hash.h"
#include "model/bucket_name.h"
#include "s3wire/dates.h"
#include "s3wire/query.h"
#include "s3wire/range.h"

namespace predastore::s3client {
namespace {

constexpr const char* kDefaultSigningRegion = "us-east-1";
constexpr std::int64_t kRetryAfterMaxSeconds = 86'400;
constexpr std::size_t kErrorBodyMaxBytes = 64 * 1024;
constexpr std::size_t kListPageMaxBytes = std::size_t{64} << 20;

Fields digests_of(const Request& request) {
  if (request.upload.body != nullptr) return {{"x-amz-content-sha256", "UNSIGNED-PAYLOAD"}};
  Fields digests{{"x-amz-content-sha256", to_hex(as_bytes(digest::sha256(request.body.text())))}};
  if ((request.method == "PUT" || !request.body.empty()) &&
      !request.headers.contains("content-md5"))
    digests["content-md5"] = to_base64(as_bytes(digest::md5(request.body.text())));
  return digests;
}

ServiceError service_error_of(const Response& response) {
  if (auto error = parse_service_error(response.body.text())) return *std::move(error);
  // MinIO explains a failed HEAD in headers. The description is quoted.
  std::string_view description = response.headers.get("x-minio-error-desc");
  if (description.size() >= 2) description = description.substr(1, description.size() - 2);
  return {printable(response.headers.get("x-minio-error-code")), printable(description)};
}

// A server that has spoken HTTP before is not the wrong kind of server.
bool is_transient(ErrorCode code, bool was_reached) {
  return code == ErrorCode::Unavailable || code == ErrorCode::TimedOut || code == ErrorCode::Io ||
         (code == ErrorCode::Unsupported && was_reached);
}

}  // namespace

Result<std::unique_ptr<Client>> Client::create(Environment env, ClientOptions options) {
  if (!options.endpoint.is_https) options.http.ca_pem.clear();
  PREDA_TRY(auto http, outbound::make_client(env, options.http));
  return std::make_unique<Client>(env, std::move(options), std::move(http));
}

Client::Client(Environment env, ClientOptions options, std::unique_ptr<outbound::Client> http)
    : env_(env), options_(std::move(options)), http_(std::move(http)) {}

Task<Result<Response>> Client::send(const Request& request, RetryBudget& budget) {
  const auto hash = [&request] { return digests_of(request); };
  Fields digests;
  if (request.body.empty()) {
    digests = hash();
  } else {
    digests = co_await run_blocking(env_.blocking, hash);
  }
  for (bool may_change_region = options_.region.empty();;) {
    Result<Response> response = co_await attempt(request, digests, budget);
    if (!request.is_repeatable || request.upload.body != nullptr) co_return response;
    if (response && may_change_region && !demanded_region(*response).empty()) {
      regions_[request.bucket] = demanded_region(*response);
      may_change_region = false;
      continue;
    }
    bool retries =
        response ? is_retryable(*response) : is_transient(response.error().code, was_reached_);
    if (retries) {
      const Duration delay_min = response ? retry_after(*response) : Duration::zero();
      retries = co_await back_off(budget, delay_min);
    }
    if (is_stopped_) co_return stopped_error();
    if (!retries) co_return response;
  }
}

Task<Result<Response>> Client::attempt(const Request& request, const Fields& digests,
                                       RetryBudget& budget) {
  const Instant queued_at = env_.clock.now();
  Gate::Permit slot;
  if (request.holds_connection) {
    slot = slots_.enter_beyond_limit();
  } else {
    PREDA_CO_TRY(slot, co_await slots_.enter());
  }
  PREDA_CO_TRY(const Gate::Permit in_window, co_await window_.gate().enter());
  budget.deadline += env_.clock.now() - queued_at;

  const std::uint64_t epoch = window_.epoch();
  Response response{.signed_region = region_of(request.bucket)};
  outbound::Request sent = sign(request, digests, response.signed_region);
  PREDA_CO_TRY(outbound::Response received, co_await http_->send(std::move(sent)));
  was_reached_ = true;
  response.status = received.status;
  response.headers = std::move(received.headers);
  if (request.is_streamed && response.is_success()) {
    response.connection = std::make_unique<Connection>(std::move(slot), std::move(received.stream));
  } else {
    const std::size_t max_bytes =
        response.is_success() ? request.body_max_bytes : kErrorBodyMaxBytes;
    PREDA_CO_TRY(const auto body, co_await received.stream->read_all(max_bytes));
    response.is_oversized = !body;
    if (body) response.body = *body;
    // The body of a successful GET is user data.
    if (!response.is_success() || (request.method != "GET" && !response.body.empty()))
      response.error = service_error_of(response);
  }
  if (!is_from_s3(response)) response.proxy_hint = http_->proxy_hint(options_.endpoint);
  if (is_throttled(response)) {
    window_.on_throttled(epoch);
  } else {
    window_.on_served();
  }
  co_return response;
}

outbound::Request Client::sign(const Request& request, Fields headers,
                               const std::string& region) const {
  const std::string subdomain = subdomain_of(request);
  std::string path = request.path.substr(subdomain.size());  // "/BUCKET" is as long as "BUCKET."
  if (path.empty()) path.push_back('/');
  // Without a default port: proxies drop it, which would break the signature.
  const std::string host = subdomain + options_.endpoint.authority;
  http::RequestHead head{request.method, encoded_target(path, request.query), 1, {{"host", host}}};
  headers.insert(request.headers.begin(), request.headers.end());
  for (auto& [name, value] : headers) head.headers.add(name, std::move(value));
  if (!options_.credentials.access_key_id.empty())
    s3::sign_request(head, options_.credentials, region, env_.clock.wall_now());
  // Not signed, because proxies change them.
  head.headers.add("accept-encoding",
                   request.accepts_encodings ? "gzip, deflate, br, zstd" : "identity");
  head.headers.add("user-agent", options_.user_agent);
  const char* const scheme = options_.endpoint.is_https ? "https://" : "http://";
  return {request.method, scheme + host + head.target, std::move(head.headers), request.body,
          request.upload, request.is_repeatable};
}

// As in the AWS SDKs, a name stays in the path unless DNS and a wildcard certificate can cover it.
std::string Client::subdomain_of(const Request& request) const {
  if (!options_.is_virtual_hosted || !request.has_bucket_path || !is_bucket_name(request.bucket))
    return {};
  if (options_.endpoint.is_https && request.bucket.find('.') != std::string::npos) return {};
  return request.bucket + ".";
}

std::string Client::region_of(const std::string& bucket) const {
  if (options_.signs_without_region) return {};
  if (!options_.region.empty()) return options_.region;
  const auto found = regions_.find(bucket);
  return found == regions_.end() ? kDefaultSigningRegion : found->second;
}

Duration Client::retry_after(const Response& response) const {
  const std::string_view text = response.headers.get("retry-after");
  std::int64_t seconds = 0;
  if (const auto number = s3::parse_decimal(text)) {
    seconds = static_cast<std::int64_t>(std::min<std::uint64_t>(*number, kRetryAfterMaxSeconds));
  } else if (const auto date = s3::parse_http_date(text)) {
    seconds = *date - env_.clock.wall_now().time_since_epoch().count() / 1000;
  }
  return std::chrono::seconds{std::clamp<std::int64_t>(seconds, 0, kRetryAfterMaxSeconds)};
}

Task<bool> Client::back_off(RetryBudget& budget, Duration delay_min) {
  const Instant resume_at = env_.clock.now() + std::min(delay_min, options_.retry_timeout) +
                            budget.backoff.next(env_.random);
  // A single timeout can spend the whole budget, so the first failure is always retried.
  const bool is_first = budget.failures++ == 0 && delay_min < options_.retry_timeout;
  const bool is_spent = options_.attempts_max ? budget.failures >= *options_.attempts_max
                                              : resume_at > budget.deadline && !is_first;
  if (is_spent || is_stopped_) co_return false;
  (void)co_await stopped_.wait_until(resume_at);
  co_return !is_stopped_;
}

void Client::stop() {
  is_stopped_ = true;
  slots_.close();
  window_.gate().close();
  http_->stop();
  stopped_.notify_all();
}

Error Client::failure(const Request& request, const Error& cause) const {
  return make_error(cause.code,
                    fmt::format("{} {}{} failed: {}", request.method, options_.endpoint.origin,
                                s3::encode_uri(request.path, true), cause.detail));
}

Task<Result<Response>> Client::call(const Request& request) {
  RetryBudget budget = new_budget();
  Result<Response> response = co_await send(request, budget);
  if (!response) {
    ErrorCode& code = response.error().code;
    if (is_transient(code, true)) code = ErrorCode::Unavailable;
    if (code == ErrorCode::Unauthorized) code = ErrorCode::Io;  // a certificate, not a permission
    co_return failure(request, response.error());
  }
  if (response->is_success()) {
    if (!response->is_oversized) co_return response;
    co_return failure(request, make_error(ErrorCode::Io, "the response is too large"));
  }
  Error cause = make_error(ErrorCode::Unavailable, status_text(*response));
  if (response->status == 403) cause.code = ErrorCode::Unauthorized;
  if (response->status == 404) cause.code = ErrorCode::NotFound;
  const std::string region = reported_region(*response);
  if (!region.empty() && region != response->signed_region)
    cause.detail += fmt::format(" (the bucket is in region {})", region);
  co_return failure(request, cause);
}

Task<Result<std::vector<ListedObject>>> Client::list(ObjectName prefix) {
  Request request{"GET", "/" + prefix.bucket};
  request.query.emplace("list-type", "2");
  request.query.emplace("prefix", prefix.key);
  request.body_max_bytes = kListPageMaxBytes;
  std::vector<ListedObject> objects;
  std::set<std::string> token_hashes;
  for (;;) {
    PREDA_CO_TRY(const Response response, co_await call(request));
    const Result<ListPage> page = parse_list_page(response.body.text());
    if (!page) co_return failure(request, page.error());
    for (const ListedObject& object : page->objects) {
      if (object.key.starts_with(prefix.key)) objects.push_back(object);
    }
    if (page->next_token.empty()) co_return objects;
    if (!token_hashes.insert(digest::md5(page->next_token)).second)
      co_return failure(
          request, make_error(ErrorCode::Unsupported, "the server repeated a continuation token"));
    request.query["continuation-token"] = page->next_token;
  }
}

Task<Result<void>> Client::remove(ObjectName name) {
  const Request request{"DELETE", name.path()};
  const Result<Response> response = co_await call(request);
  if (!response && response.error().code != ErrorCode::NotFound) co_return response.error();
  co_return Result<void>{};
}

}  // namespace predastore::s3client
