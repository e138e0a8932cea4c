#include "replication/push/replica_writer.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "copy/source/part_layout.h"
#include "s3wire/lineage.h"
#include "s3wire/object_headers.h"

namespace predastore::push {
namespace {

constexpr std::size_t kParallelParts = 4;
constexpr int kCommitAttemptsMax = 3;
constexpr Backoff kWriteBackoff{100ms, 1s};
constexpr Duration kPartRetryTime = 60s;  // a failed part loses the whole upload

bool has_unknown_outcome(const Error& error) {
  return error.code == ErrorCode::Unavailable && !copy::as_source_error(error);
}

}  // namespace

ReplicaWriter::ReplicaWriter(const RemoteKey& place, RemoteObject seen)
    : place_(place), remote_(place.remote), key_(place.key), seen_(std::move(seen)) {}

Task<Result<s3client::Response>> ReplicaWriter::upload(Content& content, Fields headers,
                                                       PartSizes sizes) {
  PREDA_ASSERT(content_ == nullptr && !leaves_bucket(key_));
  content_ = &content;
  headers.emplace(s3::kReplicaHeader, "true");
  const ObjectRecord& record = content.record();
  std::vector<copy::SourcePart> layout(std::max<std::size_t>(1, record.parts.size()));
  for (std::size_t i = 0; i < record.parts.size(); ++i)
    layout[i].size_bytes = record.parts[i].size_bytes;
  if (!copy::lay_out_parts(layout, record.size_bytes))
    co_return copy::source_error(
        make_error(ErrorCode::Corruption, "the parts do not match the object size"));
  parts_ = std::vector<Part>(layout.begin(), layout.end());
  for (std::size_t i = 0; i < record.parts.size() && !record.encryption.hides_digests(); ++i)
    parts_[i].md5 = record.parts[i].etag_md5;
  // R2 rejects unequal parts, and a PUT or a part of almost 5 GiB. Other parts change the ETag, so
  // they are the second choice.
  const std::vector<copy::SourcePart> uniform = copy::uniform_parts(layout);
  const bool tries_original = sizes == PartSizes::original || uniform == layout;
  if (tries_original && parts_.size() == 1 && copy::part_count_of(record.etag) == 0) {
    Request request = remote_.request("PUT", key_);
    request.headers = headers;
    Result<s3client::Response> stored = co_await commit(std::move(request), &parts_.front());
    if (stored || stored.error().code != ErrorCode::InvalidArgument || uniform == layout)
      co_return stored;
  } else if (tries_original) {
    Result<s3client::Response> stored = co_await upload_parts(headers);
    if (stored || stored.error().code != ErrorCode::InvalidArgument || upload_id_.empty() ||
        uniform == layout)
      co_return stored;
  }
  has_changed_parts_ = true;
  parts_ = std::vector<Part>(uniform.begin(), uniform.end());
  co_return co_await upload_parts(std::move(headers));
}

Task<Result<void>> ReplicaWriter::remove() {
  PREDA_ASSERT(seen_.exists && !leaves_bucket(key_));
  Request request = remote_.request("DELETE", key_);
  PREDA_CO_CHECK(co_await commit(std::move(request), nullptr));
  co_return Result<void>{};
}

Task<Result<s3client::Response>> ReplicaWriter::upload_parts(Fields headers) {
  Request request = remote_.request("POST", key_);
  request.query["uploads"];
  request.headers = std::move(headers);
  PREDA_CO_TRY(const s3client::Response created, co_await remote_.call(request));
  PREDA_CO_TRY(upload_id_, s3client::parse_upload_id(created.body.text()));
  Result<s3client::Response> completed = co_await fill_and_complete();
  if (!completed) {
    request = remote_.request("DELETE", key_);
    request.query["uploadId"] = upload_id_;
    (void)co_await remote_.call(request);  // the first error matters more
  }
  co_return completed;
}

Task<Result<s3client::Response>> ReplicaWriter::fill_and_complete() {
  next_part_ = 0;
  part_etags_.resize(parts_.size());
  const Environment& env = place_.env;
  TaskGroup senders{env.executor, env.clock};
  for (std::size_t i = 0; i < kParallelParts; ++i) senders.spawn(send_next_parts());
  PREDA_CO_CHECK(co_await senders.join());
  PREDA_CO_CHECK(co_await check_unchanged());  // for servers that ignore conditions
  Request request = remote_.request("POST", key_);
  request.query["uploadId"] = upload_id_;
  request.headers.emplace("content-type", "application/xml");
  request.body = Buffer::take(s3client::completion_document(part_etags_));
  co_return co_await commit(std::move(request), nullptr);
}

Task<Result<void>> ReplicaWriter::send_next_parts() {
  Result<void> sent;
  while (sent && next_part_ < parts_.size()) {
    const std::size_t index = next_part_++;
    sent = co_await send_part(index);
  }
  next_part_ = parts_.size();
  co_return sent;
}

Task<Result<void>> ReplicaWriter::send_part(std::size_t index) {
  const Environment& env = place_.env;
  Request request = remote_.request("PUT", key_);
  request.query["partNumber"] = std::to_string(index + 1);
  request.query["uploadId"] = upload_id_;
  Result<s3client::Response> response = co_await attempt(request, &parts_[index]);
  s3client::RetryBudget budget{env.clock.now() + kPartRetryTime, {kWriteBackoff.first, 10s}};
  while (!response && has_unknown_outcome(response.error())) {
    const bool retries = co_await remote_.service().client->back_off(budget, Duration::zero());
    if (!retries) break;
    response = co_await attempt(request, &parts_[index]);
  }
  if (!response) co_return response.error();
  part_etags_[index] = response->headers.get("etag");
  co_return Result<void>{};
}

// The condition keeps a request that arrives late from replacing a newer replica. If the server
// rejects a condition that holds, the request is repeated without it.
Task<Result<s3client::Response>> ReplicaWriter::commit(Request request, Part* body) {
  const Environment& env = place_.env;
  const char* const condition = seen_.exists ? "if-match" : "if-none-match";
  if (remote_.service().has_conditional_writes)
    request.headers[condition] = seen_.exists ? s3::quoted_etag(seen_.etag) : "*";
  request.is_repeatable = false;
  Backoff backoff = kWriteBackoff;
  bool was_unsupported = false;
  for (int attempts = 1;; ++attempts) {
    Result<s3client::Response> response = co_await attempt(request, body);
    // CompleteMultipartUpload sends its status before it knows the outcome.
    if (response && !upload_id_.empty() && !s3client::parse_completed_etag(response->body.text()))
      response = make_error(ErrorCode::Unavailable, "the destination did not confirm the upload");
    if (response && was_unsupported) remote_.service().has_conditional_writes = false;
    if (response) co_return response;
    const ErrorCode code = response.error().code;
    const bool may_be_condition =
        code == ErrorCode::Conflict || code == ErrorCode::NotFound ||
        (code == ErrorCode::Unsupported && !remote_.service().capabilities.rejects_any(request));
    if (has_unknown_outcome(response.error())) {
      may_arrive_late_ = true;
      co_await sleep_for(env.clock, backoff.next(env.random));
    } else if (may_be_condition && request.headers.erase(condition) > 0) {
      was_unsupported = code == ErrorCode::Unsupported && request.method == "PUT";
    } else {
      co_return response;
    }
    PREDA_CO_CHECK(co_await check_unchanged());
    if (attempts == kCommitAttemptsMax) co_return response;
  }
}

// The MD5 is that of the client's upload, so the destination verifies the bytes end to end.
Task<Result<s3client::Response>> ReplicaWriter::attempt(Request request, Part* body) {
  std::unique_ptr<outbound::Body> stream;
  if (body != nullptr && body->size_bytes > 0) {
    const copy::SourcePart& range = *body;
    if (body->md5.empty()) {
      PREDA_CO_TRY(body->md5, co_await content_->compute_md5(range));
    }
    request.headers["content-md5"] = to_base64(as_bytes(body->md5));
    stream = content_->open(range);
    request.upload = {stream.get(), body->size_bytes};
  }
  PREDA_CO_CHECK(place_.check_wanted());
  co_return co_await remote_.call(request);
}

Task<Result<void>> ReplicaWriter::check_unchanged() {
  PREDA_CO_TRY(const RemoteObject present, co_await remote_.head(key_));
  if (present == seen_) co_return Result<void>{};
  co_return make_error(ErrorCode::Conflict,
                       "the key keeps changing at the destination. Stop its other writer");
}

}  // namespace predastore::push
