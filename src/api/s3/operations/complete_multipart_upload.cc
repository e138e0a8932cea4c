#include <algorithm>
#include <utility>

#include "s3/complete_plan.h"
#include "s3/encryption/data_keys.h"
#include "s3/lifecycle/expiry_headers.h"
#include "s3/operations/operations.h"
#include "s3/operations/write_condition.h"
#include "s3/slow_answer.h"
#include "s3/xml_requests.h"
#include "s3wire/checksums.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/object_headers.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

using Parts = std::vector<meta::PartRecord>;

Task<S3Result<Parts>> stored_parts(Call& call, std::string upload_id) {
  Parts parts;
  std::uint32_t after = 0;
  while (true) {
    PREDA_CO_TRY(meta::ListPartsPage page,
                 as_s3(co_await call.objects().list_parts(call.bucket(), call.key(), upload_id,
                                                          after, 1000, call.deadline())));
    for (meta::PartRecord& part : page.parts) parts.push_back(std::move(part));
    if (!page.is_truncated || page.parts.empty() || parts.size() >= kPartsMax) break;
    after = parts.back().part.part_number.value();
  }
  co_return parts;
}

// Without the customer's key, the parts' checksums cannot be read. Their ETags still identify them,
// and the object gets no checksum.
S3Result<void> drop_checksums(const Call& call, const meta::UploadRecord& upload,
                              std::vector<CompleteEntry>& entries) {
  PREDA_TRY(const ClaimedChecksum claimed, claimed_checksum(call.headers()));
  if (upload.checksum_algorithm != ChecksumAlgorithm::none ||
      claimed.algorithm != ChecksumAlgorithm::none)
    return missing_upload_key();
  for (CompleteEntry& entry : entries) entry.checksum.reset();
  return {};
}

Task<S3Result<CompletePlan>> plan_open_upload(Call& call, meta::CompleteUpload& command,
                                              std::vector<CompleteEntry> entries) {
  PREDA_CO_TRY(const meta::UploadRecord upload, co_await find_upload(call));
  command.incarnation = upload.incarnation;
  PREDA_CO_TRY(Parts stored, co_await stored_parts(call, command.upload_id));
  PREDA_CO_TRY(const crypto::Secret key, co_await upload_checksum_key(call, upload.encryption));
  PREDA_CO_CHECK(open_part_checksums(key, stored));
  if (upload.encryption.hides_digests() && key.empty()) {
    PREDA_CO_CHECK(drop_checksums(call, upload, entries));
  }
  PREDA_CO_TRY(CompletePlan made, plan_complete(upload, stored, entries, call.headers()));
  PREDA_CO_TRY(made.checksum,
               as_s3(object::seal_checksum(upload.encryption, key, std::move(made.checksum))));
  co_return made;
}

// Another attempt of the same request can complete the upload before or between the reads. The
// metadata remembers completed uploads and returns the same result, or reports NoSuchUpload.
Task<S3Result<CompletePlan>> plan(Call& call, meta::CompleteUpload& command,
                                  const std::vector<CompleteEntry>& entries) {
  S3Result<CompletePlan> planned = co_await plan_open_upload(call, command, entries);
  if (planned || planned.error().code != S3Code::NoSuchUpload) co_return planned;
  PREDA_CO_TRY(BucketRecord bucket, co_await find_bucket(call));
  command.incarnation = bucket.incarnation;
  CompletePlan again;
  for (const CompleteEntry& entry : entries)
    again.parts.push_back({entry.part_number, http::to_lower(entry.etag)});
  co_return again;
}

std::string result_xml(const Call& call, const ObjectRecord& record, std::size_t part_count) {
  const std::string host(call.headers().get("host"));
  XmlWriter xml;
  xml.open_root("CompleteMultipartUploadResult")
      .element("Location", (call.exchange.is_tls() ? "https://" : "http://") + host +
                               std::string(call.exchange.request().path()))
      .element("Bucket", call.bucket())
      .element("Key", call.key())
      .element("ETag", quoted_etag(record.etag));
  if (record.checksum.algorithm != ChecksumAlgorithm::none) {
    xml.element(checksum_element(record.checksum.algorithm),
                checksum_text(record.checksum, part_count))
        .element("ChecksumType", checksum_type_name(record.checksum.type));
  }
  xml.close();
  return std::move(xml).take();
}

// minio-java discards a result that has the default checksum, whose element it does not know.
bool hides_checksum(const Call& call, const ObjectRecord& record,
                    const std::vector<CompleteEntry>& entries) {
  return call.permit.has_minio_profile() &&
         record.checksum.algorithm == ChecksumAlgorithm::crc64nvme &&
         call.headers().find("x-amz-checksum-crc64nvme") == nullptr &&
         std::ranges::none_of(entries, [](const auto& each) { return each.checksum.has_value(); });
}

// The key comes from the record, because a repeated completion finds no upload.
Task<S3Result<Reply>> completion_reply(Call& call, ObjectRecord record,
                                       const std::vector<CompleteEntry>& entries) {
  PREDA_CO_TRY(const crypto::Secret key, co_await upload_checksum_key(call, record.encryption));
  PREDA_CO_CHECK(open_or_omit_checksum(key, record.checksum));
  if (hides_checksum(call, record, entries)) record.checksum = {};
  Reply reply = xml_reply(result_xml(call, record, entries.size()));
  reply.headers.add(encryption_headers(record.encryption, call.headers()));
  report_new_version(call, record, reply);
  if (has_lifecycle(call)) co_await add_expiration_header(call, record, reply.headers);
  co_return reply;
}

}  // namespace

Task<S3Result<Reply>> complete_multipart_upload(Call& call) {
  PREDA_CO_TRY(const WriteCondition condition, co_await WriteCondition::resolve(call));
  PREDA_CO_TRY(Buffer document, co_await read_document(call, kCompleteBodyMaxBytes));
  PREDA_CO_TRY(std::vector<CompleteEntry> entries, parse_complete(document.text()));
  meta::CompleteUpload command;
  command.bucket = call.bucket();
  command.key = call.key();
  command.upload_id = call.query.get("uploadId");
  PREDA_CO_TRY(CompletePlan made, co_await plan(call, command, entries));
  command.parts = std::move(made.parts);
  command.checksum = std::move(made.checksum);
  command.precondition = condition.precondition();
  SlowAnswer answer{call};
  Result<ObjectRecord> record = co_await answer.wait_for(
      call.objects().complete_upload(std::move(command), call.event_deadline()));
  S3Result<Reply> outcome = S3Code::InternalError;
  if (record) {
    outcome = co_await completion_reply(call, *std::move(record), entries);
  } else {
    outcome = condition.explain(to_s3_error(record.error(), ErrorContext::complete));
  }
  co_return co_await answer.finish(std::move(outcome));
}

}  // namespace predastore::s3
