#include <utility>

#include "base/text.h"
#include "model/limits.h"
#include "s3/copy_body.h"
#include "s3/copy_source.h"
#include "s3/encryption/data_keys.h"
#include "s3/operations/operations.h"
#include "s3/read_plan.h"
#include "s3/slow_answer.h"
#include "s3/throttling/account_quota.h"
#include "s3wire/checksums.h"
#include "s3wire/dates.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/object_headers.h"
#include "s3wire/range.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

S3Result<ByteRange> range_of_part(const http::Headers& headers, std::uint64_t size_bytes) {
  ByteRange range{0, size_bytes == 0 ? 0 : size_bytes - 1};
  if (const std::string* asked = headers.find("x-amz-copy-source-range")) {
    PREDA_TRY(range, parse_copy_range(*asked, size_bytes));
  }
  if (size_bytes > 0 && range.last - range.first >= kPutSizeMaxBytes) {
    return S3Error{S3Code::InvalidRequest,
                   "The specified copy source is larger than the maximum allowable size for a copy "
                   "source: " +
                       std::to_string(kPutSizeMaxBytes)};
  }
  return range;
}

std::string result_xml(const meta::PartRecord& record) {
  XmlWriter xml;
  xml.open_root("CopyPartResult")
      .element("LastModified", iso8601(record.last_modified_ms))
      .element("ETag", quoted_etag(to_hex(as_bytes(record.part.etag_md5))));
  if (record.part.checksum.algorithm != ChecksumAlgorithm::none) {
    xml.element(checksum_element(record.part.checksum.algorithm),
                checksum_text(record.part.checksum, 1));
  }
  xml.close();
  return std::move(xml).take();
}

}  // namespace

Task<S3Result<Reply>> upload_part_copy(Call& call) {
  PREDA_CO_CHECK(refuse_unbuilt(call.headers()));
  PREDA_CO_TRY(PartNumber part_number, parse_part_number(call.query.get("partNumber")));
  const CopySource& source = *call.targets.source;
  const std::string upload_id = call.query.get("uploadId");
  PREDA_CO_TRY(meta::UploadRecord upload, co_await find_upload(call));
  PREDA_CO_TRY(crypto::Secret data_key, co_await upload_data_key(call, upload.encryption));

  PREDA_CO_TRY(const auto reader, co_await open_source(call));
  const ObjectRecord& record = reader->record();
  PREDA_CO_TRY(ByteRange range, range_of_part(call.headers(), record.size_bytes));
  const std::uint64_t size_bytes = record.size_bytes == 0 ? 0 : range.last - range.first + 1;
  const ObjectChecksum whole = size_bytes == record.size_bytes ? record.checksum : ObjectChecksum{};

  object::PutPartRequest put;
  put.bucket = call.bucket();
  put.key = call.key();
  put.upload_id = upload_id;
  put.part_number = part_number;
  put.data_key = std::move(data_key);
  call.object_bytes = size_bytes;
  call.also_done.push_back(
      {"REST.COPY.PART_GET", source.bucket, source.key, record.size_bytes, record.version_id});
  CopyBody body{call.services.env, *reader, range.first, size_bytes,
                checksum_of_copy(whole, upload.checksum_algorithm)};
  put.body = &body;
  put.is_wanted = call.still_wanted();
  body.start();
  http::Headers known = copy_source_headers(record);
  known.add(encryption_headers(upload.encryption, call.headers()));
  SlowAnswer answer{call, std::move(known)};
  Result<meta::PartRecord> stored =
      co_await answer.wait_for(put_within_quota(call, std::move(put)));
  co_await body.stop();
  S3Result<Reply> outcome = S3Code::InternalError;
  if (stored)
    outcome = xml_reply(result_xml(*stored));
  else
    outcome = to_s3_error(stored.error(), ErrorContext::write);
  co_return co_await answer.finish(std::move(outcome));
}

}  // namespace predastore::s3
