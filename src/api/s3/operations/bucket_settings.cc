#include <utility>

#include "s3/authorization/authorizer.h"
#include "s3/operations/operations.h"
#include "s3/xml_requests.h"
#include "s3wire/settings/logging.h"
#include "s3wire/settings/settings.h"

namespace predastore::s3 {
namespace {

// The access log writes without a decision, so the caller must be able to write there.
Task<S3Result<void>> check_log_access(Call& call, LogTarget target) {
  PREDA_CO_TRY(const auto bucket, co_await call.authorizer.find_bucket(
                                      target.bucket, Freshness::current, call.deadline()));
  if (bucket->account(call.permit.state()) != call.permit.bucket_account()) {
    co_return S3Error{
        S3Code::InvalidTargetBucketForLogging,
        "The owner for the bucket to be logged and the target bucket must be the same."}
        .with("TargetBucket", target.bucket);
  }
  const std::string keys = target.prefix + '*';
  co_return call.permit.require({"s3:PutObject", *bucket, keys});
}

// ACLs can be disabled only while the bucket's ACL is private.
S3Result<void> check_ownership_change(const Permit& permit, std::string_view stored) {
  const std::optional<access::Acl>& acl = permit.bucket().acl;
  if (stored == ownership_xml(kDefaultOwnership) && acl &&
      !acl->grants_only_to(permit.bucket_account()))
    return S3Code::InvalidBucketAclWithObjectOwnership;
  return {};
}

// As AWS has it: the bucket is there, and its owner pays for what is written into it.
Task<S3Result<void>> check_log_target(Call& call, std::string stored) {
  const std::optional<LogTarget> target = read_log_target(stored);
  if (!target) co_return S3Result<void>{};
  const auto payment = co_await call.buckets().get_bucket_document(target->bucket, "requestPayment",
                                                                   call.deadline());
  if (!payment && payment.error().code != ErrorCode::NotFound)
    co_return to_s3_error(payment.error());
  if (!payment) {
    co_return S3Error{S3Code::InvalidTargetBucketForLogging}.with("TargetBucket", target->bucket);
  }
  PREDA_CO_CHECK(co_await check_log_access(call, *target));
  const bool is_refused =
      payment->value && payment->value->find("<Payer>Requester</Payer>") != std::string::npos;
  if (!is_refused) co_return S3Result<void>{};
  co_return S3Error{S3Code::InvalidTargetBucketForLogging,
                    "The target bucket must not have Requester Pays enabled"}
      .with("TargetBucket", target->bucket);
}

}  // namespace

Task<S3Result<Reply>> store_setting(Call& call, std::optional<std::string> value, unsigned status) {
  meta::BucketDocumentChange change;
  change.bucket = call.bucket();
  change.name = call.operation.selector;
  change.value = std::move(value);
  PREDA_CO_CHECK(
      as_s3(co_await call.buckets().set_bucket_document(std::move(change), call.write_deadline())));
  Reply reply;
  reply.status = status;
  co_return reply;
}

Task<S3Result<Reply>> get_setting(Call& call) {
  std::string name{call.operation.selector};
  PREDA_CO_TRY(meta::BucketDocument document,
               as_s3(co_await call.buckets().get_bucket_document(call.bucket(), std::move(name),
                                                                 call.deadline())));
  PREDA_CO_CHECK(call.permit.confirm(document.incarnation));
  if (!document.value) co_return unset_setting(call);
  if (!document.value->empty()) co_return xml_reply(*std::move(document.value));
  const S3Code deleted = call.operation.selector == kOwnershipSetting
                             ? S3Code::OwnershipControlsNotFoundError
                             : S3Code::NoSuchPublicAccessBlockConfiguration;
  co_return S3Error{deleted}.with("BucketName", call.bucket());
}

Task<S3Result<Reply>> put_setting(Call& call) {
  const SettingKind& kind = setting_named(call.operation.selector);
  if (kind.needs_checksum && !call.request.has_integrity_header()) {
    co_return S3Error{S3Code::InvalidRequest,
                      "Missing required header for this request: Content-MD5 OR x-amz-checksum-*"};
  }
  PREDA_CO_TRY(const Buffer document, co_await read_document(call, kind.size_max_bytes));
  PREDA_CO_TRY(std::string value, kind.check(document.text(), call.bucket()));
  if (kind.name == kLoggingSetting) {
    PREDA_CO_CHECK(co_await check_log_target(call, value));
  }
  if (kind.name == kOwnershipSetting) {
    PREDA_CO_CHECK(check_ownership_change(call.permit, value));
  }
  std::optional<std::string> stored;
  if (!value.empty()) stored = std::move(value);
  const unsigned status =
      kind.name == kTaggingSetting && !call.permit.has_minio_profile() ? 204 : 200;
  co_return co_await store_setting(call, std::move(stored), status);
}

Task<S3Result<Reply>> delete_setting(Call& call) {
  // These two settings have defaults, so an empty document records their deletion.
  std::optional<std::string> value;
  const std::string_view name = call.operation.selector;
  if (name == kOwnershipSetting || name == access::kPublicAccessDocument) value.emplace();
  co_return co_await store_setting(call, std::move(value), 204);
}

}  // namespace predastore::s3
