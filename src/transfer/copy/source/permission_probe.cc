#include "copy/source/permission_probe.h"

#include <utility>
#include <vector>

namespace predastore::importer::s3source {
namespace {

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

}  // namespace

Task<Result<void>> PermissionProbe::check(const SourceBucket& bucket,
                                          const SourceVersion& version) {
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

// Servers authorize a request before they look for the object, so any other error from S3, such as
// NoSuchObjectLockConfiguration, shows that the permission is granted.
Task<Result<void>> PermissionProbe::probe(const SourceBucket& bucket,
                                          const SourceVersion& version) {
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

Request tagging_request(const SourceBucket& bucket, const std::string& key,
                        const std::string& version_id) {
  Request request = object_request(bucket, key, version_id);
  request.permission = request.query.empty() ? "s3:GetObjectTagging"
                                             : "s3:GetObjectTagging and s3:GetObjectVersionTagging";
  request.query["tagging"] = "";
  return request;
}

}  // namespace predastore::importer::s3source
