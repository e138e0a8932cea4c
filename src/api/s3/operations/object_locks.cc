// The Object Lock configuration of a bucket, and the retention and legal hold of a version.
#include <utility>

#include "s3/operations/operations.h"
#include "s3/xml_requests.h"
#include "s3wire/object_lock.h"
#include "s3wire/versioning.h"

namespace predastore::s3 {
namespace {

Task<S3Result<Buffer>> read_lock_document(Call& call) {
  if (!call.request.has_integrity_header()) {
    co_return S3Error{S3Code::InvalidRequest,
                      "Missing required header for this request: Content-MD5 OR x-amz-checksum-*"};
  }
  co_return co_await read_document(call, kSmallBodyMaxBytes);
}

Task<S3Result<ObjectRecord>> find_lockable_version(Call& call) {
  PREDA_CO_TRY(ObjectRecord record, co_await find_object(call));
  if (!call.permit.bucket().has_object_lock) co_return missing_object_lock();
  co_return record;
}

// The command names the version that access was decided on, even if a newer one has arrived since.
Task<S3Result<Reply>> change_lock(Call& call, meta::ObjectLockChange change) {
  PREDA_CO_TRY(const ObjectRecord record, co_await find_lockable_version(call));
  change.bucket = call.bucket();
  change.key = call.key();
  change.version_id = record.version_selector();
  change.bypasses_governance =
      change.retention && call.permit.bypasses_governance(call.key(), call.targets.version_id);
  PREDA_CO_CHECK(as_s3(co_await call.objects().metadata().set_object_lock(std::move(change),
                                                                          call.event_deadline())));
  Reply reply;
  add_version_header(reply.headers, record);
  co_return reply;
}

}  // namespace

Task<S3Result<Reply>> get_object_lock_configuration(Call& call) {
  PREDA_CO_TRY(const BucketRecord bucket, co_await find_bucket(call));
  if (bucket.has_object_lock) co_return xml_reply(lock_configuration_xml(bucket.default_retention));
  co_return S3Error{S3Code::ObjectLockConfigurationNotFoundError}.with("BucketName", call.bucket());
}

Task<S3Result<Reply>> put_object_lock_configuration(Call& call) {
  PREDA_CO_TRY(const Buffer document, co_await read_lock_document(call));
  PREDA_CO_TRY(const DefaultRetention retention, parse_lock_configuration(document.text()));
  auto changed = as_s3(
      co_await call.buckets().set_bucket_lock(call.bucket(), retention, call.write_deadline()));
  if (changed) co_return Reply{};
  if (changed.error().code == S3Code::InvalidBucketState) {
    changed.error().message =
        "Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration";
  }
  co_return std::move(changed).error();
}

Task<S3Result<Reply>> get_object_retention(Call& call) {
  PREDA_CO_TRY(const ObjectRecord record, co_await find_lockable_version(call));
  if (record.lock.retention.mode == RetentionMode::none)
    co_return S3Code::NoSuchObjectLockConfiguration;
  co_return xml_reply(retention_xml(record.lock.retention));
}

Task<S3Result<Reply>> put_object_retention(Call& call) {
  PREDA_CO_TRY(const Buffer document, co_await read_lock_document(call));
  PREDA_CO_TRY(const Retention retention, parse_retention(document.text()));
  PREDA_CO_CHECK(check_retention_date(call, retention));
  meta::ObjectLockChange change;
  change.retention = retention;
  co_return co_await change_lock(call, std::move(change));
}

Task<S3Result<Reply>> get_object_legal_hold(Call& call) {
  PREDA_CO_TRY(const ObjectRecord record, co_await find_lockable_version(call));
  if (record.lock.legal_hold == LegalHold::unset) co_return S3Code::NoSuchObjectLockConfiguration;
  co_return xml_reply(legal_hold_xml(record.lock.legal_hold));
}

Task<S3Result<Reply>> put_object_legal_hold(Call& call) {
  PREDA_CO_TRY(const Buffer document, co_await read_lock_document(call));
  meta::ObjectLockChange change;
  PREDA_CO_TRY(change.legal_hold, parse_legal_hold(document.text()));
  co_return co_await change_lock(call, std::move(change));
}

}  // namespace predastore::s3
