#include <optional>
#include <utility>

#include "model/limits.h"
#include "model/storage_class.h"
#include "s3/copy_body.h"
#include "s3/copy_source.h"
#include "s3/encryption/data_keys.h"
#include "s3/lifecycle/expiry_headers.h"
#include "s3/operations/operations.h"
#include "s3/operations/write_condition.h"
#include "s3/read_plan.h"
#include "s3/slow_answer.h"
#include "s3/throttling/account_quota.h"
#include "s3wire/checksums.h"
#include "s3wire/dates.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/object_headers.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

// A default that the source does not have yet counts too. Only a customer's key can be removed.
bool changes_encryption(const Call& call, const ObjectEncryption& from,
                        const ObjectEncryption& to) {
  if (call.headers().find(kEncryptionHeader) != nullptr) return true;
  if (from.mode == EncryptionMode::sse_c || to.mode == EncryptionMode::sse_c) return true;
  return to.is_encrypted() && (from.mode != to.mode || from.kms_key_id != to.kms_key_id);
}

// A copy of a thing onto itself has to change something, unless it restores a version.
S3Result<void> check_self_copy(const Call& call, const CopySource& source, bool is_replaced) {
  if (is_replaced || source.bucket != call.bucket() || source.key != call.key()) return {};
  if (!source.version_id.empty() && call.permit.bucket().was_versioned()) return {};
  for (const char* change :
       {"x-amz-website-redirect-location", "x-amz-checksum-algorithm", kStorageClassHeader}) {
    if (call.headers().find(change) != nullptr) return {};
  }
  return S3Error{S3Code::InvalidRequest,
                 "This copy request is illegal because it is trying to copy an object to itself "
                 "without changing the object's metadata, storage class, website redirect location "
                 "or encryption attributes."};
}

// The new object's own headers, or the source's but for where it redirects to and its class.
S3Result<ObjectHeaders> headers_of_copy(const Call& call, const ObjectRecord& source,
                                        bool is_replaced, bool has_new_tags) {
  PREDA_TRY(ObjectHeaders asked, new_object_headers(call));
  ObjectHeaders made{source.headers, source.user_metadata};
  if (is_replaced) made = asked;
  made.user_metadata.erase(kReplicaMetadata);  // the copy of a replica is an ordinary object
  const auto take = [&made](const std::map<std::string, std::string>& from, const char* name) {
    made.headers.erase(name);
    if (const auto at = from.find(name); at != from.end()) made.headers.insert(*at);
  };
  take(asked.headers, "x-amz-website-redirect-location");
  take(asked.headers, kStorageClassHeader);
  take(has_new_tags ? asked.headers : source.headers, kTaggingHeader);
  return made;
}

std::string result_xml(const ObjectRecord& record) {
  XmlWriter xml;
  xml.open_root("CopyObjectResult")
      .element("LastModified", iso8601(record.last_modified_ms))
      .element("ETag", quoted_etag(record.etag));
  if (record.checksum.algorithm != ChecksumAlgorithm::none) {
    xml.element(checksum_element(record.checksum.algorithm), checksum_text(record.checksum, 1))
        .element("ChecksumType", checksum_type_name(record.checksum.type));
  }
  xml.close();
  return std::move(xml).take();
}

}  // namespace

Task<S3Result<Reply>> copy_object(Call& call) {
  PREDA_CO_CHECK(refuse_unbuilt(call.headers()));
  const CopySource& source = *call.targets.source;
  PREDA_CO_TRY(bool is_replaced, replaces(call.headers(), "x-amz-metadata-directive"));
  PREDA_CO_TRY(bool has_new_tags, replaces(call.headers(), "x-amz-tagging-directive"));
  PREDA_CO_TRY(const WriteCondition condition, co_await WriteCondition::resolve(call));
  PREDA_CO_TRY(ChecksumAlgorithm asked_algorithm, copy_algorithm(call.headers()));
  PREDA_CO_TRY(const ObjectLock lock, co_await lock_of_new_object(call));
  PREDA_CO_TRY(object::NewEncryption encryption, co_await new_encryption(call));

  PREDA_CO_TRY(const auto reader, co_await open_source(call));
  const ObjectRecord& record = reader->record();
  if (!changes_encryption(call, record.encryption, encryption.record)) {
    PREDA_CO_CHECK(check_self_copy(call, source, is_replaced));
  }
  if (record.size_bytes > kPutSizeMaxBytes) {
    co_return S3Error{S3Code::InvalidRequest,
                      "The specified copy source is larger than the maximum allowable size for a "
                      "copy source: " +
                          std::to_string(kPutSizeMaxBytes)};
  }
  PREDA_CO_TRY(ObjectHeaders headers, headers_of_copy(call, record, is_replaced, has_new_tags));

  http::Headers known = copy_source_headers(record);
  known.add(new_encryption_headers(encryption.record, call.headers()));
  object::PutRequest put = put_request(call, std::move(encryption));
  put.headers = std::move(headers.headers);
  put.user_metadata = std::move(headers.user_metadata);
  put.precondition = condition.precondition();
  put.lock = lock;
  call.object_bytes = record.size_bytes;
  call.also_done.push_back(
      {"REST.COPY.OBJECT_GET", source.bucket, source.key, record.size_bytes, record.version_id});
  CopyBody body{call.services.env, *reader, 0, record.size_bytes,
                checksum_of_copy(record.checksum, asked_algorithm)};
  put.body = &body;
  body.start();
  SlowAnswer answer{call, std::move(known)};
  Result<ObjectRecord> stored = co_await answer.wait_for(put_within_quota(call, std::move(put)));
  co_await body.stop();
  S3Result<Reply> outcome = S3Code::InternalError;
  if (stored) {
    outcome = xml_reply(result_xml(*stored));
    report_new_version(call, *stored, *outcome);
    if (has_lifecycle(call)) co_await add_expiration_header(call, *stored, outcome->headers);
  } else {
    outcome = condition.explain(to_s3_error(stored.error(), ErrorContext::write));
  }
  co_return co_await answer.finish(std::move(outcome));
}

}  // namespace predastore::s3
