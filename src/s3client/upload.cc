#include "s3client/upload.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/text.h"

namespace predastore::s3client {
namespace {

constexpr std::size_t kPartsPerSize = 1000;

}  // namespace

Upload::Upload(Client& client, ObjectName name, std::size_t part_bytes)
    : client_(client), name_(std::move(name)), part_bytes_(part_bytes) {}

Result<void> Upload::write(std::string_view bytes) {
  content_hash_.update(bytes);
  size_bytes_ += bytes.size();
  for (;;) {
    const std::size_t limit = part_bytes_ * (1 + part_etags_.size() / kPartsPerSize);
    const std::string_view piece = bytes.substr(0, limit - buffer_.size());
    buffer_.append(piece);
    bytes.remove_prefix(piece.size());
    if (bytes.empty()) return {};
    PREDA_CHECK(send_part());
  }
}

Result<void> Upload::finish() {
  if (upload_id_.empty()) {
    PREDA_TRY(const Sent sent, put_buffer({}));
    return verify(sent.etag, to_hex(as_bytes(sent.md5)));
  }
  PREDA_CHECK(send_part());
  return complete();
}

Result<void> Upload::abort() {
  if (upload_id_.empty()) return {};
  Request request{"DELETE", name_.path()};
  request.query["uploadId"] = std::exchange(upload_id_, {});
  request.is_cleanup = true;
  const Result<Response> response = client_.call(request);
  if (!response && response.error().code != ErrorCode::NotFound) return response.error();
  return {};
}

Result<Upload::Sent> Upload::put_buffer(Query query) {
  const std::string md5 = digest::md5(buffer_);
  Request request{"PUT", name_.path(), std::move(query), {}, buffer_};
  request.headers["content-md5"] = to_base64(as_bytes(md5));
  PREDA_TRY(const Response response, client_.call(request));
  buffer_.clear();
  is_kms_encrypted_ = response.header("x-amz-server-side-encryption").starts_with("aws:kms");
  return Sent{response.header("etag"), md5};
}

Result<void> Upload::send_part() {
  if (upload_id_.empty()) {
    Request request{"POST", name_.path()};
    request.query["uploads"] = "";
    PREDA_TRY(const Response response, client_.call(request));
    PREDA_TRY(upload_id_, parse_upload_id(response.body));
  }
  Query query{{"partNumber", std::to_string(part_etags_.size() + 1)}, {"uploadId", upload_id_}};
  PREDA_TRY(const Sent sent, put_buffer(std::move(query)));
  if (sent.etag.empty()) return verification_failure("the server returned no ETag for a part");
  part_etags_.push_back(sent.etag);
  part_md5s_.update(sent.md5);
  return {};
}

Result<void> Upload::complete() {
  const std::string document = completion_document(part_etags_);
  Request request{"POST", name_.path(), {}, {}, document};
  request.query["uploadId"] = upload_id_;
  request.headers["content-type"] = "application/xml";
  const Result<Response> response = client_.call(request);
  if (!response) {
    // If the response to a successful attempt was lost, the retry gets NoSuchUpload.
    if (response.error().code != ErrorCode::NotFound || !check_listed()) return response.error();
    return check_content();
  }
  PREDA_TRY(const std::string etag, parse_completed_etag(response->body));
  upload_id_.clear();
  return verify(etag,
                fmt::format("{}-{}", to_hex(as_bytes(part_md5s_.finish())), part_etags_.size()));
}

// Proxies may strip the ETag header. The server has then still checked Content-MD5.
Result<void> Upload::verify(std::string etag, const std::string& expected_etag) {
  PREDA_CHECK(check_listed());
  std::erase(etag, '"');
  if (etag.empty() || etag == expected_etag) return {};
  Result<void> compared = check_content();
  if (!compared && compared.error().code == ErrorCode::Unauthorized && is_kms_encrypted_) return {};
  return compared;
}

Result<void> Upload::check_listed() {
  std::optional<ListedObject> listed;
  const auto match = [&](const ListedObject& object) {
    if (object.key == name_.key) listed = object;
  };
  PREDA_CHECK(client_.list(name_, match));
  if (!listed) return verification_failure("the bucket does not list the object");
  if (listed->size_bytes.value_or(size_bytes_) != size_bytes_)
    return verification_failure(
        fmt::format("it has {} bytes instead of {}", *listed->size_bytes, size_bytes_));
  return {};
}

Result<void> Upload::check_content() {
  digest::Sha256 stored;
  Request request{"GET", name_.path()};
  for (std::uint64_t offset = 0; offset < size_bytes_; offset += part_bytes_) {
    const std::uint64_t end = std::min<std::uint64_t>(offset + part_bytes_, size_bytes_);
    request.headers["range"] = fmt::format("bytes={}-{}", offset, end - 1);
    PREDA_TRY(const Response response, client_.call(request));
    stored.update(response.body);
  }
  if (stored.finish() != content_hash_.finish())
    return verification_failure("the stored content differs from the upload");
  return {};
}

Error Upload::verification_failure(std::string_view reason) const {
  return make_error(ErrorCode::Corruption,
                    fmt::format("failed to verify s3://{}/{}: {}. Check the target service",
                                name_.bucket, name_.key, reason));
}

}  // namespace predastore::s3client
