#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/parse.h"
#include "copy/directory/directory_calls.h"
#include "copy/source/details.h"
#include "copy/source/documents.h"
#include "copy/source/part_layout.h"
#include "copy/source/requester.h"
#include "copy/source/resuming_body.h"
#include "copy/source/source.h"
#include "copy/source/version_checks.h"
#include "meta/state/position.h"
#include "model/storage_class.h"
#include "s3wire/dates.h"
#include "s3wire/origin_protocol.h"
#include "s3wire/range.h"
#include "s3wire/tagging.h"

namespace predastore::copy::s3source {
namespace {

constexpr std::size_t kListingMaxBytes = std::size_t{16} << 20;  // 1,000 encoded keys need 4 MiB
constexpr std::size_t kBucketPagesMax = 1000;
constexpr std::int64_t kModifiedMaxMs = 253'402'300'799'999;  // the end of the year 9999

Result<void> check_source_bucket_name(const std::string& name) {
  if (!name.empty() && name.find('/') == std::string::npos) return {};
  return make_error(ErrorCode::NotFound,
                    "'" + s3client::printable(name) + "' is not a valid name of a source bucket");
}

Request setting_request(const std::string& bucket, const std::string& subresource) {
  Request request = bucket_request(bucket, {});
  if (subresource == kMinioQuotaSetting) {
    request.path = "/minio/admin/v3/get-bucket-quota";
    request.has_bucket_path = false;
    request.query["bucket"] = bucket;
    request.permission = "admin:GetBucketQuota";
    return request;
  }
  request.query[subresource] = "";
  if (subresource == "versioning") request.permission = "s3:GetBucketVersioning";
  if (subresource == "object-lock") request.permission = "s3:GetBucketObjectLockConfiguration";
  return request;
}

bool reports_no_setting(const Response& response, const std::string& subresource) {
  const unsigned status = response.status;
  if (subresource == kMinioQuotaSetting)
    return status == 400 || status == 404 || status == 426 || status == 501;
  if (response.is_success()) return status == 204 || is_object_listing(response.body.text());
  // Garage sends no error document for these two.
  if (status == 404 && response.body.empty() && !response.is_oversized &&
      (subresource == "cors" || subresource == "lifecycle"))
    return response.error.code != "NoSuchBucket";
  const std::string& code = response.error.code;
  return is_unimplemented(response) || code == "MethodNotAllowed" ||
         (status == 404 && !code.empty() && code != "NoSuchBucket");
}

Request listing_request(const SourceBucket& bucket, const ListMarker& after) {
  Request request =
      bucket_request(bucket.name, bucket.was_versioned ? "s3:ListBucketVersions" : "s3:ListBucket");
  request.body_max_bytes = kListingMaxBytes;
  request.headers["x-amz-optional-object-attributes"] = "RestoreStatus";
  request.query["encoding-type"] = "url";
  if (!after.prefix.empty()) request.query["prefix"] = after.prefix;
  if (bucket.was_versioned) {
    request.query["versions"] = "";
    const std::string& key_marker = after.token.empty() ? after.key : after.token;
    if (!key_marker.empty()) request.query["key-marker"] = key_marker;
    if (!after.version_id.empty()) request.query["version-id-marker"] = after.version_id;
    return request;
  }
  request.query["list-type"] = "2";
  if (!after.token.empty()) {
    request.query["continuation-token"] = after.token;
  } else if (!after.key.empty()) {
    request.query["start-after"] = after.key;
  }
  return request;
}

Request whole_version_request(const SourceBucket& bucket, const SourceVersion& version) {
  Request request = object_request(bucket, version.key, version.version_id);
  request.headers["x-amz-checksum-mode"] = "ENABLED";
  request.stored_bytes = version.size_bytes;
  return request;
}

Result<SourceVersion> version_of_head(std::string key, const Response& response) {
  const http::Headers& headers = response.headers;
  const auto seconds = s3::parse_http_date(headers.get("last-modified"));
  const auto size_bytes = s3::parse_decimal(headers.get("content-length"));
  if (!seconds || !size_bytes)
    return unexpected_response(response,
                               "the response has no valid Last-Modified or Content-Length");
  const std::string_view id = headers.get("x-amz-version-id");
  const std::string_view storage_class = headers.get(kStorageClassHeader);
  return SourceVersion{
      .key = std::move(key),
      .version_id = std::string{id.empty() ? kNullVersionId : id},
      .last_modified_ms = *seconds * 1000,
      .etag = std::string{unquoted_etag(headers.get("etag"))},
      .size_bytes = *size_bytes,
      .storage_class = std::string{storage_class.empty() ? kStandardClass : storage_class},
      .is_restored = true,  // the GET decides
  };
}

Result<PresentVersion> present_at_origin(const SourceVersion& expected, const Response& response) {
  PresentVersion present;
  present.version = {.key = expected.key, .is_delete_marker = true};
  if (response.is_success()) {
    PREDA_TRY(present.version, version_of_head(expected.key, response));
  }
  const auto time_ms =
      parse_integer<std::int64_t>(response.headers.get(s3::origin::kModifiedHeader));
  present.position = response.headers.get(s3::origin::kPositionHeader);
  if (present.position.empty())
    present.position = meta::position::to_id(meta::position::make(time_ms.value_or(0)));
  if (!time_ms || *time_ms < 0 || *time_ms > kModifiedMaxMs ||
      !meta::position::from_id(present.position))
    return unexpected_response(response, "the response has no valid x-predastore-* headers");
  present.version.version_id = expected.version_id;
  present.version.last_modified_ms = *time_ms;
  return present;
}

// A listing has more exact values than the headers, and only a null version can have changed.
Result<PresentVersion> present_elsewhere(const SourceVersion& expected, const Response& response) {
  PresentVersion present{expected};
  if (expected.version_id == kNullVersionId &&
      unquoted_etag(response.headers.get("etag")) != expected.etag) {
    PREDA_TRY(present.version, version_of_head(expected.key, response));
    present.version.version_id = expected.version_id;
  }
  return present;
}

Request tagging_request(const SourceBucket& bucket, const std::string& key,
                        const std::string& version_id) {
  Request request = object_request(bucket, key, version_id);
  request.permission = request.query.empty() ? "s3:GetObjectTagging"
                                             : "s3:GetObjectTagging and s3:GetObjectVersionTagging";
  request.query["tagging"] = "";
  return request;
}

// Whether a later write can still get the same Last-Modified, which has whole seconds.
bool is_in_current_second(const http::Headers& headers) {
  const auto modified = s3::parse_http_date(headers.get("last-modified"));
  return modified && modified == s3::parse_http_date(headers.get("date")) &&
         headers.find(s3::origin::kModifiedHeader) == nullptr;
}

constexpr Duration kProbeValidity = 60s;

std::vector<Request> probe_requests(const SourceBucket& bucket, const SourceVersion& version) {
  std::vector<Request> requests{tagging_request(bucket, version.key, version.version_id)};
  // Services differ in which of the two permissions reveals the tag count of a named version.
  if (bucket.was_versioned) requests.push_back(tagging_request(bucket, version.key, {}));
  if (!bucket.has_object_lock) return requests;
  for (const auto& [subresource, permission] : {std::pair{"retention", "s3:GetObjectRetention"},
                                                std::pair{"legal-hold", "s3:GetObjectLegalHold"}}) {
    Request& request =
        requests.emplace_back(object_request(bucket, version.key, version.version_id));
    request.query[subresource] = "";
    request.permission = permission;
  }
  return requests;
}

// Without the permission to read them, S3 omits the tag count and the lock from GET and HEAD, and
// reports no error. The probe requests them explicitly for one version of a bucket. It repeats that
// every minute, because a policy can change during an import.
class PermissionProbe {
 public:
  PermissionProbe(Clock& clock, Requester& requester)
      : clock_(clock), requester_(requester), finished_(clock) {}

  // Unauthorized names the missing permission. Call it without holding a connection.
  Task<Result<void>> check(const SourceBucket& bucket, const SourceVersion& version) {
    State& state = states_[{bucket.name, bucket.was_versioned, bucket.has_object_lock}];
    if (clock_.now() < state.valid_until) co_return Result<void>{};
    // Wait for one probe only. If it fails, all waiters probe concurrently rather than in turn.
    if (state.is_running) {
      co_await finished_.wait();
      if (clock_.now() < state.valid_until) co_return Result<void>{};
    }
    state.is_running = true;
    Result<void> result = co_await probe(bucket, version);
    if (result) state.valid_until = clock_.now() + kProbeValidity;
    state.is_running = false;
    finished_.notify_all();
    co_return result;
  }

 private:
  struct State {
    Instant valid_until = Instant::min();
    bool is_running = false;
  };

  // Servers authorize a request before they look for the object, so any other error from S3, such
  // as NoSuchObjectLockConfiguration, shows that the permission is granted.
  Task<Result<void>> probe(const SourceBucket& bucket, const SourceVersion& version) {
    const std::vector<Request> requests = probe_requests(bucket, version);
    for (const Request& request : requests) {
      PREDA_CO_TRY(const Response response, co_await requester_.send(request));
      if (response.is_success()) continue;
      Error error = requester_.failure(request, response);
      if (error.code == ErrorCode::Unauthorized || error.code == ErrorCode::NotFound ||
          !is_from_s3(response))
        co_return error;
    }
    co_return Result<void>{};
  }

  Clock& clock_;
  Requester& requester_;
  Signal finished_;
  std::map<std::tuple<std::string, bool, bool>, State> states_;  // by the fields of SourceBucket
};

class S3Source final : public Source {
 public:
  S3Source(Clock& clock, std::unique_ptr<Requester> requester)
      : clock_(clock), requester_(std::move(requester)), permissions_(clock, *requester_) {}

  Task<Result<std::vector<std::string>>> list_buckets() override {
    Request request;
    request.permission = "s3:ListAllMyBuckets";
    request.body_max_bytes = kListingMaxBytes;
    std::set<std::string> names;
    for (std::size_t pages = 0; pages < kBucketPagesMax; ++pages) {
      PREDA_CO_TRY(const BucketPage page,
                   co_await requester_->fetch_document<BucketPage>(request, parse_bucket_listing));
      names.insert(page.names.begin(), page.names.end());
      if (page.next_token.empty()) co_return std::vector<std::string>(names.begin(), names.end());
      if (std::exchange(request.query["continuation-token"], page.next_token) == page.next_token)
        break;
    }
    co_return requester_->failure(
        request, make_error(ErrorCode::Unavailable,
                            "the list of buckets does not end. Name the buckets to import"));
  }

  Task<Result<std::optional<std::string>>> fetch_setting(std::string bucket,
                                                         std::string subresource) override {
    PREDA_CO_CHECK(check_source_bucket_name(bucket));
    const Request request = setting_request(bucket, subresource);
    PREDA_CO_TRY(const Response response, co_await requester_->send(request));
    std::optional<std::string> document;
    if (reports_no_setting(response, subresource)) co_return document;
    if (!response.is_success()) co_return requester_->failure(request, response);
    if (response.is_oversized || response.headers.get("content-type").starts_with("text/html"))
      co_return requester_->failure(request, unexpected_response(response, "the response is HTML"));
    document = response.body.text();
    co_return document;
  }

  Task<Result<SourcePage>> list(SourceBucket bucket, ListMarker after) override {
    PREDA_CO_CHECK(check_source_bucket_name(bucket.name));
    const Request request = listing_request(bucket, after);
    const auto parse = [&](std::string_view xml) {
      if (bucket.was_versioned) return parse_version_listing(xml, after);
      // A whole page of SeaweedFS can precede the previous one, so only its token must advance.
      return parse_object_listing(xml, is_seaweedfs() ? ListMarker{.token = after.token} : after);
    };
    PREDA_CO_TRY(SourcePage page, co_await requester_->fetch_document<SourcePage>(request, parse));
    // MinIO lists the name of a remote tier as the class, and reads from every tier.
    if (is_minio()) {
      for (SourceVersion& version : page.versions) version.is_restored = true;
    }
    co_return page;
  }

  Task<Result<std::optional<SourceVersion>>> find_current(SourceBucket bucket,
                                                          std::string key) override {
    std::optional<SourceVersion> version;
    if (key.empty()) co_return version;
    Request request = object_request(bucket, key, {});
    request.method = "HEAD";
    PREDA_CO_TRY(const Response response, co_await requester_->send_head(request));
    if (is_absent(response)) co_return version;
    if (!response.is_success()) co_return requester_->failure(request, response);
    Result<SourceVersion> found = version_of_head(std::move(key), response);
    if (!found) co_return requester_->failure(request, found.error());
    version = *std::move(found);
    if (is_minio()) {
      PREDA_CO_CHECK(co_await add_milliseconds(bucket, *version));
    }
    co_return version;
  }

  Task<Result<bool>> exists(SourceBucket bucket, std::string key, std::string version_id) override {
    const Request request = first_byte_request(object_request(bucket, key, version_id));
    PREDA_CO_TRY(const Response response, co_await requester_->send(request));
    // If the request named no version, a delete marker may hide the null version.
    if (is_delete_marker(response) && (response.status == 405 || request.query.empty()))
      co_return true;
    if (is_absent(response)) {
      const bool is_this_marker =
          is_delete_marker(response) && response.headers.get("x-amz-version-id") == version_id;
      co_return is_this_marker;
    }
    const bool is_empty_object = response.status == 416;
    if (response.is_success() || is_empty_object || is_unreadable(response)) co_return true;
    co_return requester_->failure(request, response);
  }

  Task<Result<std::optional<PresentVersion>>> fetch_present(SourceBucket bucket,
                                                            SourceVersion expected,
                                                            bool needs_body) override {
    Request request = whole_version_request(bucket, expected);
    request.is_streamed = needs_body;
    if (!needs_body) request.method = "HEAD";
    if (bucket.is_origin) {
      request.stored_bytes.reset();
    } else {
      PREDA_CO_CHECK(co_await permissions_.check(bucket, expected));
    }
    auto sending = needs_body ? requester_->send(request) : requester_->send_head(request);
    PREDA_CO_TRY(Response response, co_await std::move(sending));
    const bool is_marker = is_delete_marker(response);
    if (is_absent(response) && !is_marker) co_return std::optional<PresentVersion>{};
    if (!response.is_success() && !(is_marker && bucket.is_origin))
      co_return requester_->failure(request, response);
    Result<PresentVersion> present =
        (bucket.is_origin ? present_at_origin : present_elsewhere)(expected, response);
    if (!present) co_return requester_->failure(request, present.error());
    if (!is_marker) {
      OpenedVersion& opened = present->opened;
      PREDA_CO_TRY(present->version.last_modified_ms,
                   co_await fetch_write_time(bucket, present->version, response));
      PREDA_CO_TRY(opened.details,
                   co_await read_details(bucket, present->version, request, response));
      const SourcePart whole{PartNumber{}, 0, present->version.size_bytes};
      opened.body = std::make_unique<ResumingBody>(*requester_, bucket, present->version, whole,
                                                   std::move(response.connection));
    }
    co_return std::optional{*std::move(present)};
  }

  Task<Result<VersionDetails>> describe(SourceBucket bucket, SourceVersion version) override {
    PREDA_CO_CHECK(co_await permissions_.check(bucket, version));
    Request request = whole_version_request(bucket, version);
    request.method = "HEAD";
    PREDA_CO_TRY(const Response response, co_await requester_->send_head(request));
    co_return co_await read_listed_details(bucket, version, request, response);
  }

  Task<Result<OpenedVersion>> open(SourceBucket bucket, SourceVersion version) override {
    PREDA_CO_CHECK(co_await permissions_.check(bucket, version));
    Request request = whole_version_request(bucket, version);
    request.is_streamed = true;
    PREDA_CO_TRY(Response response, co_await requester_->send(request));
    OpenedVersion opened;
    PREDA_CO_TRY(opened.details, co_await read_listed_details(bucket, version, request, response));
    const SourcePart whole{PartNumber{}, 0, version.size_bytes};
    opened.body = std::make_unique<ResumingBody>(*requester_, bucket, std::move(version), whole,
                                                 std::move(response.connection));
    co_return opened;
  }

  Task<Result<std::unique_ptr<SourceBody>>> open_range(SourceBucket bucket, SourceVersion version,
                                                       SourcePart range) override {
    if (range.first_byte > version.size_bytes ||
        range.size_bytes > version.size_bytes - range.first_byte)
      co_return make_error(ErrorCode::InvalidArgument, "the range exceeds the source's version");
    auto body =
        std::make_unique<ResumingBody>(*requester_, bucket, std::move(version), range, nullptr);
    if (range.size_bytes > 0) {
      RetryBudget budget = requester_->new_budget();
      PREDA_CO_CHECK(co_await body->request_rest(budget));
    }
    co_return std::unique_ptr<SourceBody>(std::move(body));
  }

  Task<Result<std::vector<SourcePart>>> fetch_parts(SourceBucket bucket, SourceVersion version,
                                                    std::uint32_t count) override {
    co_return co_await fetch_part_layout(*requester_, bucket, version, count);
  }

  Task<Result<std::string>> forward(std::string request) override {
    return requester_->forward(std::move(request));
  }

  bool is_minio() const override { return requester_->server_kind() == ServerKind::minio; }
  bool is_seaweedfs() const override { return requester_->server_kind() == ServerKind::seaweedfs; }
  void stop() override { requester_->stop(); }

 private:
  // An overwrite with the same content keeps the ETag, but has its own time and metadata.
  Task<Result<VersionDetails>> read_listed_details(const SourceBucket& bucket,
                                                   const SourceVersion& version,
                                                   const Request& request,
                                                   const Response& response) {
    PREDA_CO_TRY(VersionDetails details, co_await read_details(bucket, version, request, response));
    PREDA_CO_TRY(const std::int64_t time_ms, co_await fetch_write_time(bucket, version, response));
    if (time_ms == version.last_modified_ms) co_return details;
    co_return requester_->failure(request, replaced_version());
  }

  // The LastModified of the write that `response` shows. Some services always list another time
  // than their headers have, so only a new listing proves an overwrite.
  Task<Result<std::int64_t>> fetch_write_time(const SourceBucket& bucket,
                                              const SourceVersion& version,
                                              const Response& response) {
    const http::Headers& headers = response.headers;
    if (version.version_id != kNullVersionId) co_return version.last_modified_ms;
    const auto exact_ms = parse_integer<std::int64_t>(headers.get(s3::origin::kModifiedHeader));
    if (bucket.is_origin && exact_ms) co_return *exact_ms;
    const auto seconds = s3::parse_http_date(headers.get("last-modified"));
    if (!seconds || *seconds == version.last_modified_ms / 1000) co_return version.last_modified_ms;

    const ListMarker start{.prefix = version.key};
    Request request = listing_request(bucket, start);
    request.holds_connection = response.connection != nullptr;
    const auto parse = [&](std::string_view xml) {
      return (bucket.was_versioned ? parse_version_listing : parse_object_listing)(xml, start);
    };
    PREDA_CO_TRY(const SourcePage page,
                 co_await requester_->fetch_document<SourcePage>(request, parse));
    for (const SourceVersion& listed : page.versions) {
      if (listed.key != version.key || listed.version_id != kNullVersionId) continue;
      if (listed.last_modified_ms == version.last_modified_ms ||
          listed.last_modified_ms / 1000 == *seconds)
        co_return listed.last_modified_ms;
    }
    co_return *seconds * 1000;
  }

  Task<Result<VersionDetails>> read_details(const SourceBucket& bucket,
                                            const SourceVersion& version, const Request& request,
                                            const Response& response) {
    if (!response.is_success()) co_return requester_->failure(request, response);
    const Result<void> checked = check_content(version, response, 0, version.size_bytes);
    if (!checked) co_return requester_->failure(request, checked.error());
    SourceTags tags;
    const auto sent = s3::parse_tagging_header(response.headers.get(s3::origin::kTagsHeader));
    if (bucket.is_origin && sent && !sent->empty()) {
      tags = SourceTags(sent->begin(), sent->end());
    } else if (may_have_tags(request, response)) {
      const bool is_replaceable = version.version_id == kNullVersionId;
      // Afterwards, every overwrite changes the time, even one that restores the content.
      if (is_replaceable && is_in_current_second(response.headers)) co_await sleep_for(clock_, 1s);
      Request tagging = tagging_request(bucket, version.key, version.version_id);
      tagging.holds_connection = request.is_streamed;
      const bool is_counted = response.headers.find("x-amz-tagging-count") != nullptr;
      PREDA_CO_TRY(tags, co_await fetch_tags(tagging, is_counted));
      if (is_replaceable) {
        PREDA_CO_CHECK(co_await confirm_same_write(bucket, version, request, response.headers));
      }
    }
    co_return details_of(bucket, version, response.headers, tags);
  }

  // GetObjectTagging has no condition, and its response does not identify the write.
  Task<Result<void>> confirm_same_write(const SourceBucket& bucket, const SourceVersion& version,
                                        Request request, const http::Headers& first) {
    request.method = "HEAD";
    request.holds_connection = std::exchange(request.is_streamed, false);
    PREDA_CO_TRY(const Response response, co_await requester_->send_head(request));
    if (!response.is_success()) co_return requester_->failure(request, response);
    const Result<void> checked = check_identity(version, response);
    if (!checked) co_return requester_->failure(request, checked.error());
    const auto is_kept = [&](const char* name) {
      return first.get(name) == response.headers.get(name);
    };
    bool is_same = is_kept("last-modified") && is_kept(s3::origin::kModifiedHeader);
    // Otherwise the time suffices, and a service whose HEAD differs from its GET can be copied.
    if (is_same && (bucket.is_origin || is_in_current_second(first))) {
      PREDA_CO_TRY(const VersionDetails before, details_of(bucket, version, first, {}));
      PREDA_CO_TRY(const VersionDetails after, details_of(bucket, version, response.headers, {}));
      is_same = before == after;
    }
    if (is_same) co_return Result<void>{};
    co_return requester_->failure(request, replaced_version());
  }

  // Many services send the tag count with GET, but not with HEAD.
  bool may_have_tags(const Request& request, const Response& response) const {
    if (const std::string* count = response.headers.find("x-amz-tagging-count"))
      return *count != "0";
    return request.method == "HEAD" && !is_minio() &&
           requester_->server_kind() != ServerKind::predastore;
  }

  Task<Result<SourceTags>> fetch_tags(const Request& request, bool is_counted) {
    if (is_counted)
      co_return co_await requester_->fetch_document<SourceTags>(request, parse_source_tags);
    // The service may have no tags at all.
    PREDA_CO_TRY(const Response response, co_await requester_->send(request));
    if (is_unimplemented(response) || response.error.code == "NoSuchTagSet") co_return SourceTags{};
    if (!response.is_success()) co_return requester_->failure(request, response);
    Result<SourceTags> tags = parse_source_tags(response.body.text());
    if (tags) co_return tags;
    co_return requester_->failure(request, unexpected_response(response, tags.error().detail));
  }

  // HEAD has whole seconds. MinIO lists a hidden key if it is the prefix of a one-key request.
  Task<Result<void>> add_milliseconds(const SourceBucket& bucket, SourceVersion& version) {
    const ListMarker start;
    Request request = listing_request(SourceBucket{bucket.name}, start);
    request.query["prefix"] = version.key;
    request.query["max-keys"] = "1";
    const auto parse = [&start](std::string_view xml) { return parse_object_listing(xml, start); };
    PREDA_CO_TRY(const SourcePage page,
                 co_await requester_->fetch_document<SourcePage>(request, parse));
    for (const SourceVersion& listed : page.versions) {
      if (listed.key == version.key && listed.etag == version.etag &&
          listed.last_modified_ms / 1000 == version.last_modified_ms / 1000)
        version.last_modified_ms = listed.last_modified_ms;
    }
    co_return Result<void>{};
  }

  Clock& clock_;
  std::unique_ptr<Requester> requester_;
  PermissionProbe permissions_;
};

}  // namespace
}  // namespace predastore::copy::s3source

namespace predastore::copy {

// SeaweedFS also responds with NoSuchKey for a delete marker that exists.
Task<Result<bool>> confirm_deleted(Source* source, SourceBucket bucket, SourceVersion version) {
  PREDA_CO_TRY(const bool exists, co_await source->exists(bucket, version.key, version.version_id));
  if (exists || !version.is_delete_marker || !source->is_seaweedfs()) co_return !exists;
  const ListMarker of_key{.prefix = version.key};
  PREDA_CO_TRY(const SourcePage page, co_await source->list(bucket, of_key));
  const bool is_listed = std::ranges::any_of(page.versions, [&version](const SourceVersion& each) {
    return each.key == version.key && each.version_id == version.version_id;
  });
  co_return !is_listed && !page.next;
}

Result<std::unique_ptr<Source>> make_source(Environment env, SourceSpec spec,
                                            SourceOptions options) {
  if (spec.directories) return make_directory_source(env, std::move(spec), options);
  PREDA_TRY(auto requester, s3source::Requester::create(env, std::move(spec), options));
  return std::unique_ptr<Source>(
      std::make_unique<s3source::S3Source>(env.clock, std::move(requester)));
}

}  // namespace predastore::copy
