#include "replication/push/remote_bucket.h"

#include <algorithm>
#include <limits>

#include "base/text.h"
#include "copy/orders/order_scope.h"
#include "copy/source/diagnosis.h"
#include "copy/source/documents.h"
#include "model/storage_class.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/lineage.h"
#include "s3wire/object_headers.h"
#include "s3wire/object_lock.h"
#include "s3wire/range.h"

namespace predastore::push {
namespace {

namespace s3source = copy::s3source;

constexpr std::size_t kServiceItemsMax = 32;
constexpr std::size_t kServiceConnectionsMax = 48;
constexpr std::size_t kRemoteListingMaxBytes = std::size_t{16} << 20;
constexpr Duration kRequestRetryTime = 1s;  // the queue makes all later retries

Error rejection_in(const s3client::Response& response) {
  const std::string& code = response.error.code;
  const auto error = [&response](ErrorCode kind, const std::string& remedy = {}) {
    std::string text = status_text(response);
    if (text.ends_with('.')) text.pop_back();
    return make_error(kind, text + remedy);
  };
  if (response.status == 507 || code.ends_with("QuotaExceeded"))
    return error(ErrorCode::NoSpace, ". The destination is full: free space or raise its quota");
  if (is_unsupported(response)) return error(ErrorCode::Unsupported);
  if (is_retryable(response) || response.status >= 500) return error(ErrorCode::Unavailable);
  if (s3source::demands_tls(response))  // says nothing about the object or its headers
    return error(ErrorCode::Unavailable, ". The target's port needs s3+https");
  if (code == "NoSuchBucket")
    return error(ErrorCode::NotFound, ". Check the bucket's name, or create it at the destination");
  if (code == "InvalidStorageClass")
    return error(ErrorCode::InvalidArgument, ". Set another StorageClass in the rule");
  if (code == "ExpiredToken" || code == "InvalidToken")
    return error(ErrorCode::Unauthorized,
                 ". Renew the keys and the token with `predastore target set NAME`");
  if (code == "RequestTimeTooSkewed")
    return error(ErrorCode::Unauthorized, ". Check the clocks of both sites");
  if (response.status / 100 == 3 || !demanded_region(response).empty()) {
    const std::string region = reported_region(response);
    return error(ErrorCode::InvalidArgument,
                 ". Check the target's URL and region" +
                     (region.empty() ? "" : ": the bucket is in " + region));
  }
  if (response.status == 404 && !is_from_s3(response))
    return error(ErrorCode::NotFound,
                 ". The response is not from an S3 service: check the target's URL and port");
  if (response.status == 400 && !is_from_s3(response))
    return error(ErrorCode::InvalidArgument, ". Check whether the target's port needs s3+https");
  switch (response.status) {
    case 401:  // R2
    case 403:
      return error(ErrorCode::Unauthorized, ". Check the target's keys and their permissions");
    case 404: return error(ErrorCode::NotFound);
    case 409:
    case 412: return error(ErrorCode::Conflict);
    default: return error(ErrorCode::InvalidArgument);
  }
}

RemoteObject object_in(const s3client::Response& response) {
  const http::Headers& headers = response.headers;
  RemoteObject object{.exists = response.is_success(),
                      .is_delete_marker = s3source::is_delete_marker(response),
                      .is_from_s3 = is_from_s3(response),
                      .version_id = version_id_in(response)};
  if (!object.exists) return object;
  object.etag = s3source::unquoted_etag(headers.get("etag"));
  object.size_bytes = s3::parse_decimal(headers.get("content-length")).value_or(0);
  object.label = headers.get(std::string{s3::kMetaPrefix} + kReplicaMetadata);
  constexpr std::size_t kUnlimited = std::numeric_limits<std::size_t>::max();
  if (auto parsed = s3::object_headers(headers, {kUnlimited, kUnlimited}))
    object.user_metadata = std::move(parsed->user_metadata);
  object.user_metadata.erase(kReplicaMetadata);
  if (const auto lock = s3::parse_lock_headers(headers)) object.lock = *lock;
  object.is_encrypted = !headers.get(s3::kEncryptionHeader).empty();
  object.storage_class = headers.get(kStorageClassHeader);
  const std::string_view status = headers.get("x-amz-replication-status");
  object.awaits_replication = status == "PENDING" || status == "FAILED";
  return object;
}

Error invalid_document() {
  return make_error(
      ErrorCode::Unavailable,
      "the response is incomplete or invalid. Check that the target is an S3 service");
}

}  // namespace

Service::Service(Clock& clock, ServiceSpec its_spec, std::unique_ptr<s3client::Client> its_client)
    : spec(std::move(its_spec)),
      client(std::move(its_client)),
      items(clock, kServiceItemsMax),
      encryption_checks(clock, 1),
      capabilities(clock) {}

Request RemoteBucket::request(const char* method, const std::string& key,
                              const std::string& version_id) const {
  Request made = s3source::bucket_request(name_, {});
  made.method = method;
  if (!key.empty()) made.path.append("/").append(key);
  if (!version_id.empty()) made.query["versionId"] = version_id;
  return made;
}

Task<Result<s3client::Response>> RemoteBucket::send(const Request& request) const {
  s3client::Client& client = *service_->client;
  s3client::RetryBudget budget = client.new_budget();
  budget.failures = 1;  // no second attempt after a timeout
  Result<s3client::Response> response = co_await s3source::send_request(client, request, budget);
  if (response) co_return response;
  Error& error = response.error();
  // A source error means that reading the local object failed.
  if (error.code == ErrorCode::Cancelled || copy::as_source_error(error)) co_return response;
  error.detail += error.code == ErrorCode::Unauthorized
                      ? ". Check the destination's certificate and the target's CA"
                      : ". Check the target's URL, and that every node can reach it";
  error.code = ErrorCode::Unavailable;
  co_return client.failure(request, error);
}

Task<Result<s3client::Response>> RemoteBucket::call(const Request& request) const {
  PREDA_CO_TRY(s3client::Response response, co_await send(request));
  if (response.is_success()) co_return response;
  service_->capabilities.learn(request, response);
  co_return service_->client->failure(request, rejection_in(response));
}

Task<Result<RemoteObject>> RemoteBucket::head_version(std::string key,
                                                      std::string version_id) const {
  Request sent = request("HEAD", key, version_id);
  sent.stored_bytes = s3source::kAnySize;
  sent.explain = s3source::Explain::unless_absent;
  PREDA_CO_TRY(const s3client::Response response, co_await send(sent));
  if (!response.is_success() && response.status != 404 && !s3source::is_delete_marker(response))
    co_return service_->client->failure(sent, rejection_in(response));
  co_return object_in(response);
}

Task<Result<bool>> RemoteBucket::rejects_key(std::string key) const {
  const Request sent = s3source::first_byte_request(request("GET", key));
  PREDA_CO_TRY(const s3client::Response response, co_await send(sent));
  const std::string& code = response.error.code;
  co_return code == "KeyTooLongError" || code == "XMinioInvalidObjectName" ||
      code == "XMinioInvalidResourceName";
}

Task<Result<Fields>> RemoteBucket::fetch_tags(std::string key, std::string version_id) const {
  Request sent = request("GET", key, version_id);
  sent.query["tagging"];
  PREDA_CO_TRY(const s3client::Response response, co_await send(sent));
  if (response.error.code == "NoSuchTagSet") co_return Fields{};
  if (!response.is_success()) co_return service_->client->failure(sent, rejection_in(response));
  Result<Fields> tags = s3source::parse_source_tags(response.body.text());
  if (!tags) co_return service_->client->failure(sent, invalid_document());
  co_return tags;
}

Task<Result<void>> RemoteBucket::set_detail(std::string key, std::string version_id,
                                            const char* subresource, std::string document) const {
  Request sent = request(document.empty() ? "DELETE" : "PUT", key, version_id);
  sent.query[subresource];
  sent.body = Buffer::take(std::move(document));
  PREDA_CO_CHECK(co_await call(sent));
  co_return Result<void>{};
}

Task<Result<s3client::Response>> RemoteBucket::fetch_setting(const char* subresource) const {
  Request sent = request("GET", {});
  sent.query[subresource];
  co_return co_await call(sent);
}

Task<Result<copy::SourcePage>> RemoteBucket::list(copy::ListMarker after, unsigned keys_max) const {
  Request sent = request("GET", {});
  sent.query.emplace("list-type", "2");
  sent.query.emplace("encoding-type", "url");
  sent.query.emplace("max-keys", std::to_string(keys_max));
  if (!after.prefix.empty()) sent.query.emplace("prefix", after.prefix);
  if (!after.token.empty()) sent.query.emplace("continuation-token", after.token);
  PREDA_CO_TRY(const s3client::Response response, co_await call(sent));
  auto page = s3source::parse_object_listing(response.body.text(), after);
  if (!page) co_return service_->client->failure(sent, invalid_document());
  co_return page;
}

Task<Result<std::vector<copy::SourceVersion>>> RemoteBucket::list_versions(std::string key) const {
  Request sent = request("GET", {});
  sent.query["versions"];
  sent.query.emplace("encoding-type", "url");
  sent.query.emplace("prefix", key);
  sent.body_max_bytes = kRemoteListingMaxBytes;
  PREDA_CO_TRY(const s3client::Response response, co_await call(sent));
  auto page = s3source::parse_version_listing(response.body.text(), {});
  if (!page) co_return service_->client->failure(sent, invalid_document());
  std::erase_if(page->versions, [&key](const auto& version) { return version.key != key; });
  co_return std::move(page->versions);
}

// Unlike HeadBucket, a listing explains its failure. The prefix makes it cheap.
Task<Result<void>> RemoteBucket::ping() const {
  const copy::ListMarker nothing{.prefix = "predastore-probe/"};
  PREDA_CO_CHECK(co_await list(nothing, 1));
  co_return Result<void>{};
}

// A key that is limited to some buckets is denied, but only after its signature was accepted.
// Garage lets every key list its buckets, and reports wrong keys as AccessDenied with "Forbidden:".
Task<Result<void>> RemoteBucket::check_keys() const {
  const Request list_buckets;
  PREDA_CO_TRY(const s3client::Response response, co_await send(list_buckets));
  const bool is_limited =
      response.error.code == "AccessDenied" && !response.error.message.starts_with("Forbidden:");
  if (is_limited || response.body.text().find("<ListAllMyBucketsResult") != std::string_view::npos)
    co_return Result<void>{};
  const Error cause = response.is_success() ? invalid_document() : rejection_in(response);
  co_return service_->client->failure(list_buckets, cause);
}

Task<Result<RemoteBucket::Lineage>> RemoteBucket::fetch_lineage(std::string known_position) const {
  Request sent = request("HEAD", {});
  sent.headers.emplace(s3::kLineageHeader, "true");
  if (!known_position.empty()) sent.headers.emplace(s3::kTimelineHeader, known_position);
  PREDA_CO_TRY(const s3client::Response response, co_await call(sent));
  Lineage lineage;
  lineage.id = response.headers.get(s3::kLineageHeader).substr(0, s3::kLineageChars);
  lineage.position = response.headers.get(s3::kTimelineHeader).substr(0, s3::kTimelineMaxChars);
  if (!from_hex(lineage.position)) lineage.position.clear();
  lineage.is_rolled_back =
      !known_position.empty() && response.headers.get(s3::kTimelineContinuesHeader).empty();
  co_return lineage;
}

std::string version_id_in(const s3client::Response& response) {
  const std::string_view id = response.headers.get("x-amz-version-id");
  const bool is_valid = id.size() <= kVersionIdMaxBytes &&
                        std::ranges::all_of(id, [](char c) { return c > ' ' && c <= '~'; });
  return is_valid && id != kNullVersionId ? std::string{id} : std::string{};
}

Result<RemoteBucket> ServicePool::open(const ServiceSpec& spec, std::string bucket) {
  if (is_stopped_) return s3client::stopped_error();
  for (const std::shared_ptr<Service>& service : services_) {
    if (service->spec == spec) return RemoteBucket{service, std::move(bucket)};
  }
  PREDA_TRY(s3client::ClientOptions options, s3source::client_options(spec));
  options.user_agent = s3::kReplicationAgent;
  options.retry_timeout = kRequestRetryTime;
  options.http.idle_timeout = idle_timeout_;
  options.http.connections_max = kServiceConnectionsMax;
  PREDA_TRY(auto client, s3client::Client::create(env_, std::move(options)));
  services_.push_back(std::make_shared<Service>(env_.clock, spec, std::move(client)));
  return RemoteBucket{services_.back(), std::move(bucket)};
}

void ServicePool::sweep() {
  std::erase_if(services_, [](const auto& service) { return service.use_count() == 1; });
}

void ServicePool::stop() {
  is_stopped_ = true;
  for (const std::shared_ptr<Service>& service : services_) service->client->stop();
  services_.clear();
}

}  // namespace predastore::push
