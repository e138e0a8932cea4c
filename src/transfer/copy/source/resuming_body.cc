#include "copy/source/resuming_body.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "copy/source/version_checks.h"
#include "s3wire/object_headers.h"

namespace predastore::copy::s3source {

ResumingBody::ResumingBody(Requester& requester, const SourceBucket& bucket, SourceVersion version,
                           SourcePart range, std::unique_ptr<s3client::Connection> connection)
    : requester_(requester),
      request_(object_request(bucket, version.key, version.version_id)),
      version_(std::move(version)),
      next_byte_(range.first_byte),
      remaining_bytes_(range.size_bytes),
      connection_(std::move(connection)) {
  request_.is_streamed = true;
  request_.stored_bytes = version_.size_bytes;
  if (remaining_bytes_ == 0) connection_.reset();
}

Task<Result<void>> ResumingBody::request_rest(RetryBudget& budget) {
  request_.headers["range"] =
      fmt::format("bytes={}-{}", next_byte_, next_byte_ + remaining_bytes_ - 1);
  request_.headers["if-match"] = s3::quoted_etag(version_.etag);
  PREDA_CO_TRY(Response response, co_await requester_.send(request_, budget));
  if (!response.is_success()) {
    Error error = requester_.failure(request_, response);
    // Some servers check the range first, and the replacement can be shorter.
    if (response.status == 416 && version_.version_id == kNullVersionId)
      error.code = ErrorCode::Conflict;
    co_return error;
  }
  const Result<void> checked = check_content(version_, response, next_byte_, remaining_bytes_);
  if (!checked) co_return requester_.failure(request_, checked.error());
  connection_ = std::move(response.connection);
  co_return Result<void>{};
}

Task<Result<Buffer>> ResumingBody::read(std::size_t max_bytes) {
  PREDA_ASSERT(max_bytes > 0);
  if (requester_.is_stopped()) co_return s3client::stopped_error();
  if (remaining_bytes_ == 0) co_return Buffer{};
  const auto wanted =
      static_cast<std::size_t>(std::min<std::uint64_t>(max_bytes, remaining_bytes_));
  RetryBudget budget = requester_.new_budget();
  while (true) {
    if (connection_ == nullptr) {
      PREDA_CO_CHECK(co_await request_rest(budget));
    }
    Result<Buffer> piece = co_await connection_->body->read(wanted);
    if (piece && !piece->empty()) {
      if (piece->size() == remaining_bytes_) {
        PREDA_CO_CHECK(co_await finish_response());
      }
      next_byte_ += piece->size();
      remaining_bytes_ -= piece->size();
      co_return piece;
    }
    connection_.reset();
    const Error cause = make_error(
        ErrorCode::Unavailable,
        fmt::format("the response was truncated {} bytes before its end ({}). Check the source, "
                    "and the network path to it",
                    remaining_bytes_, piece ? "the body is too short" : piece.error().detail));
    PREDA_CO_CHECK(co_await requester_.back_off(request_, budget, cause));
  }
}

// Releases the connection before the caller stores the last piece.
Task<Result<void>> ResumingBody::finish_response() {
  const std::unique_ptr<s3client::Connection> connection = std::move(connection_);
  const Result<Buffer> excess = co_await connection->body->read(1);
  if (!excess || excess->empty()) co_return Result<void>{};
  co_return requester_.failure(
      request_, make_error(ErrorCode::Unavailable,
                           "the response is longer than the version. Check the source, and any "
                           "proxy in front of it"));
}

}  // namespace predastore::copy::s3source
