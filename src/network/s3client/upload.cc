#include "s3client/upload.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace predastore::s3client {
namespace {

constexpr std::size_t kPartsPerSize = 1000;

}  // namespace

Upload::Upload(Client& client, Blocking& blocking, ObjectName name, std::size_t part_bytes)
    : client_(client), blocking_(blocking), name_(std::move(name)), part_bytes_(part_bytes) {}

Task<Result<void>> Upload::write(Buffer bytes) {
  size_bytes_ += bytes.size();
  for (;;) {
    const std::size_t limit = part_bytes_ * (1 + part_etags_.size() / kPartsPerSize);
    const std::size_t piece_bytes = std::min(bytes.size(), limit - buffer_.size());
    buffer_.append(bytes.slice(0, piece_bytes));
    bytes = bytes.slice(piece_bytes);
    if (bytes.empty()) co_return Result<void>{};
    PREDA_CO_CHECK(co_await send_part());
  }
}

Task<Result<void>> Upload::finish() {
  if (upload_id_.empty()) {
    PREDA_CO_TRY(const Sent sent, co_await put_buffer());
    co_return co_await verify(sent.etag, to_hex(as_bytes(sent.md5)));
  }
  PREDA_CO_CHECK(co_await send_part());
  co_return co_await complete();
}

Task<Result<void>> Upload::abort(Client& client) {
  if (upload_id_.empty()) co_return Result<void>{};
  Request request{"DELETE", name_.path()};
  request.query["uploadId"] = upload_id_;
  const Result<Response> response = co_await client.call(request);
  if (!response && response.error().code != ErrorCode::NotFound) co_return response.error();
  co_return Result<void>{};
}

Task<Result<Upload::Sent>> Upload::put_buffer() {
  Request request{"PUT", name_.path()};
  if (upload_id_.empty()) {
    request.headers = headers_;
  } else {
    request.query["partNumber"] = std::to_string(part_etags_.size() + 1);
    request.query["uploadId"] = upload_id_;
  }
  const auto hash = [this, &request] {
    request.body = std::exchange(buffer_, {}).flatten();
    content_hash_.update(request.body.text());
    return digest::md5(request.body.text());
  };
  const std::string md5 = co_await run_blocking(blocking_, hash);
  request.headers["content-md5"] = to_base64(as_bytes(md5));
  PREDA_CO_TRY(const Response response, co_await client_.call(request));
  is_kms_encrypted_ = response.headers.get("x-amz-server-side-encryption").starts_with("aws:kms");
  Sent sent{std::string{response.headers.get("etag")}, md5};
  co_return sent;
}

Task<Result<void>> Upload::send_part() {
  if (upload_id_.empty()) {
    Request request{"POST", name_.path(), {}, headers_};
    request.query["uploads"] = "";
    PREDA_CO_TRY(const Response response, co_await client_.call(request));
    PREDA_CO_TRY(upload_id_, parse_upload_id(response.body.text()));
  }
  PREDA_CO_TRY(const Sent sent, co_await put_buffer());
  if (sent.etag.empty()) co_return verification_failure("the server returned no ETag for a part");
  part_etags_.push_back(sent.etag);
  part_md5s_.update(sent.md5);
  co_return Result<void>{};
}

Task<Result<void>> Upload::complete() {
  Request request{"POST", name_.path(), {}, {}, Buffer::take(completion_document(part_etags_))};
  request.query["uploadId"] = upload_id_;
  request.headers["content-type"] = "application/xml";
  const Result<Response> response = co_await client_.call(request);
  if (!response) {
    // If the response to a successful attempt was lost, the retry gets NoSuchUpload.
    if (response.error().code != ErrorCode::NotFound) co_return response.error();
    const Result<void> listed = co_await check_listed();
    if (!listed) co_return response.error();
    co_return co_await check_content();
  }
  PREDA_CO_TRY(const std::string etag, parse_completed_etag(response->body.text()));
  upload_id_.clear();
  co_return co_await verify(
      etag, fmt::format("{}-{}", to_hex(as_bytes(part_md5s_.finish())), part_etags_.size()));
}

// Proxies may strip the ETag header. The server has then still checked Content-MD5.
Task<Result<void>> Upload::verify(std::string etag, std::string expected_etag) {
  if (!verifies_) co_return Result<void>{};
  PREDA_CO_CHECK(co_await check_listed());
  std::erase(etag, '"');
  if (etag.empty() || etag == expected_etag) co_return Result<void>{};
  Result<void> compared = co_await check_content();
  if (!compared && compared.error().code == ErrorCode::Unauthorized && is_kms_encrypted_)
    co_return Result<void>{};
  co_return compared;
}

Task<Result<void>> Upload::check_listed() {
  PREDA_CO_TRY(const auto objects, co_await client_.list(name_));
  const auto listed = std::ranges::find(objects, name_.key, &ListedObject::key);
  if (listed == objects.end())
    co_return verification_failure("the bucket does not list the object");
  if (listed->size_bytes.value_or(size_bytes_) != size_bytes_)
    co_return verification_failure(
        fmt::format("it has {} bytes instead of {}", *listed->size_bytes, size_bytes_));
  co_return Result<void>{};
}

Task<Result<void>> Upload::check_content() {
  digest::Sha256 stored;
  Request request{"GET", name_.path()};
  request.body_max_bytes = part_bytes_;
  for (std::uint64_t offset = 0; offset < size_bytes_; offset += part_bytes_) {
    const std::uint64_t end = std::min<std::uint64_t>(offset + part_bytes_, size_bytes_);
    request.headers["range"] = fmt::format("bytes={}-{}", offset, end - 1);
    PREDA_CO_TRY(const Response response, co_await client_.call(request));
    const auto hash = [&stored, &response] { stored.update(response.body.text()); };
    co_await run_blocking(blocking_, hash);
  }
  if (stored.finish() != content_hash_.finish())
    co_return verification_failure("the stored content differs from the upload");
  co_return Result<void>{};
}

Error Upload::verification_failure(std::string_view reason) const {
  return make_error(ErrorCode::Corruption,
                    fmt::format("failed to verify s3://{}/{}: {}. Check the target service",
                                name_.bucket, name_.key, reason));
}

}  // namespace predastore::s3client
