#include "model/limits.h"
#include "s3/encryption/data_keys.h"
#include "s3/lifecycle/expiry_headers.h"
#include "s3/minio/extensions.h"
#include "s3/minio/snowball.h"
#include "s3/operations/operations.h"
#include "s3/operations/write_condition.h"
#include "s3/throttling/account_quota.h"
#include "s3wire/checksums.h"
#include "s3wire/encryption/headers.h"
#include "s3wire/object_headers.h"

namespace predastore::s3 {

Task<S3Result<ObjectRecord>> store_body(Call& call) {
  PREDA_CO_CHECK(refuse_unbuilt(call.headers()));
  PREDA_CO_TRY(const WriteCondition condition, co_await WriteCondition::resolve(call));
  PREDA_CO_TRY(ObjectHeaders headers, new_object_headers(call));
  if (!headers.user_metadata.empty()) {
    PREDA_CO_CHECK(co_await check_replica_label(call, headers));
  }
  if (!call.request.announces_body()) co_return S3Code::MissingContentLength;
  PREDA_CO_TRY(const ObjectLock lock, co_await lock_of_new_object(call));
  PREDA_CO_CHECK(check_retained_body(call, lock));

  LimitedBody body{call, kPutSizeMaxBytes};
  if (body.size_bytes().value_or(0) > kPutSizeMaxBytes) {
    co_return S3Error{S3Code::EntityTooLarge}
        .with("ProposedSize", std::to_string(*body.size_bytes()))
        .with("MaxSizeAllowed", std::to_string(kPutSizeMaxBytes));
  }
  PREDA_CO_TRY(object::NewEncryption encryption, co_await new_encryption(call));
  object::PutRequest put = put_request(call, std::move(encryption));
  put.headers = std::move(headers.headers);
  put.user_metadata = std::move(headers.user_metadata);
  put.precondition = condition.precondition();
  put.lock = lock;
  put.body = &body;
  Result<ObjectRecord> stored = co_await put_within_quota(call, std::move(put));
  if (!stored) co_return condition.explain(body.explain(stored.error(), ErrorContext::write));
  call.object_bytes = stored->size_bytes;
  co_return *std::move(stored);
}

Task<S3Result<Reply>> put_object(Call& call) {
  if (is_snowball(call.headers())) co_return co_await extract_snowball(call);
  PREDA_CO_TRY(const ObjectRecord stored, co_await store_body(call));
  Reply reply;
  reply.headers.add("ETag", quoted_etag(stored.etag));
  add_checksum_headers(reply.headers, stored.checksum, 1);
  reply.headers.add(new_encryption_headers(stored.encryption, call.headers()));
  report_new_version(call, stored, reply);
  if (has_lifecycle(call)) co_await add_expiration_header(call, stored, reply.headers);
  co_return reply;
}

}  // namespace predastore::s3
