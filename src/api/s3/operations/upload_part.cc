#include "base/text.h"
#include "model/limits.h"
#include "s3/auth/checksum.h"
#include "s3/encryption/data_keys.h"
#include "s3/operations/operations.h"
#include "s3/throttling/account_quota.h"
#include "s3wire/checksums.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/object_headers.h"
#include "s3wire/range.h"

namespace predastore::s3 {
namespace {

// The parts of one upload have the checksum that the upload was begun with; without it the whole
// has none. An upload that named none takes parts as they come. Where the checksum is of the full
// object, the server makes what a part lacks.
S3Result<void> check_algorithm(const meta::UploadRecord& upload, ChecksumAlgorithm of_part) {
  const ChecksumAlgorithm of_upload = upload.checksum_algorithm;
  if (of_upload == ChecksumAlgorithm::none || of_upload == of_part) return {};
  if (of_part == ChecksumAlgorithm::none && upload.checksum_type == ChecksumType::full_object)
    return {};
  const auto name = [](ChecksumAlgorithm algorithm) {
    return algorithm == ChecksumAlgorithm::none ? std::string("null")
                                                : http::to_lower(algorithm_name(algorithm));
  };
  return S3Error{S3Code::InvalidRequest,
                 "Checksum Type mismatch occurred, expected checksum Type: " + name(of_upload) +
                     ", actual checksum Type: " + name(of_part)};
}

// A body with a checksum that its client did not send.
class SummedBody final : public object::BodySource {
 public:
  SummedBody(object::BodySource& body, ChecksumAlgorithm algorithm)
      : body_(body), state_(algorithm) {}
  Task<Result<Buffer>> read(std::size_t max_bytes) override {
    PREDA_CO_TRY(Buffer bytes, co_await body_.read(max_bytes));
    state_.update(bytes);
    if (bytes.empty() && sum_.value.empty())
      sum_ = {state_.algorithm(), ChecksumType::full_object, state_.finish()};
    co_return bytes;
  }
  std::optional<std::uint64_t> size_bytes() const override { return body_.size_bytes(); }
  ObjectChecksum checksum() const override { return sum_; }
  Md5Check delegate_md5() override { return body_.delegate_md5(); }

 private:
  object::BodySource& body_;
  ChecksumState state_;
  ObjectChecksum sum_;
};

}  // namespace

Task<S3Result<Reply>> upload_part(Call& call) {
  PREDA_CO_CHECK(refuse_unbuilt(call.headers()));
  PREDA_CO_TRY(PartNumber part_number, parse_part_number(call.query.get("partNumber")));
  PREDA_CO_TRY(ChecksumAlgorithm announced, announced_algorithm(call.headers()));
  if (!call.request.announces_body()) co_return S3Code::MissingContentLength;
  LimitedBody body{call, kPutSizeMaxBytes};
  if (body.size_bytes().value_or(0) > kPutSizeMaxBytes) {
    co_return S3Error{S3Code::EntityTooLarge}
        .with("ProposedSize", std::to_string(*body.size_bytes()))
        .with("MaxSizeAllowed", std::to_string(kPutSizeMaxBytes));
  }
  const std::string upload_id = call.query.get("uploadId");
  PREDA_CO_TRY(meta::UploadRecord upload, co_await find_upload(call));
  PREDA_CO_CHECK(check_algorithm(upload, announced));
  PREDA_CO_CHECK(check_retained_body(call, upload.lock));
  SummedBody summed{body, upload.checksum_algorithm};
  // CRC64NVME is made in any case.
  const bool is_lacking = announced == ChecksumAlgorithm::none &&
                          upload.checksum_algorithm != ChecksumAlgorithm::none &&
                          upload.checksum_algorithm != ChecksumAlgorithm::crc64nvme;

  object::PutPartRequest put;
  put.bucket = call.bucket();
  put.key = call.key();
  put.upload_id = upload_id;
  put.part_number = part_number;
  PREDA_CO_TRY(put.data_key, co_await upload_data_key(call, upload.encryption));
  put.body = is_lacking ? static_cast<object::BodySource*>(&summed) : &body;
  put.is_wanted = call.still_wanted();
  Result<meta::PartRecord> stored = co_await put_within_quota(call, std::move(put));
  if (!stored) co_return body.explain(stored.error(), ErrorContext::write);

  call.object_bytes = stored->part.size_bytes;
  Reply reply;
  reply.headers = encryption_headers(upload.encryption, call.headers());
  reply.headers.add("ETag", quoted_etag(to_hex(as_bytes(stored->part.etag_md5))));
  if (stored->part.checksum.algorithm != ChecksumAlgorithm::none) {
    reply.headers.add(checksum_header(stored->part.checksum.algorithm),
                      checksum_text(stored->part.checksum, 1));
  }
  co_return reply;
}

}  // namespace predastore::s3
