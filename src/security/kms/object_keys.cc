#include "kms/object_keys.h"

#include <utility>

namespace predastore::kms {
namespace {

void set_wrapped_key(ObjectEncryption& record, WrappedKey wrapped) {
  record.bucket_key_id = std::move(wrapped.bucket_key_id);
  record.wrapped_key = std::move(wrapped.wrapped_key);
}

}  // namespace

Error no_key_service() { return make_error(ErrorCode::Unsupported, "this node has no keys"); }

KeyScope key_scope(std::string bucket, Incarnation incarnation, std::string_view key_id) {
  return {std::move(bucket), incarnation, std::string{s3::master_key_name(key_id)}};
}

ObjectEncryption choose_encryption(const s3::RequestedEncryption& requested,
                                   const meta::WriteContext& context) {
  const BucketEncryption& of_bucket = context.bucket.encryption;
  ObjectEncryption chosen;
  if (requested.mode != EncryptionMode::none) {
    chosen.mode = requested.mode;
    chosen.kms_key_id = requested.kms_key_id;
    chosen.kms_context = requested.kms_context;
  } else if (of_bucket.mode != EncryptionMode::none) {
    chosen.mode = of_bucket.mode;
    chosen.kms_key_id = of_bucket.kms_key_id;
  } else if (context.encrypts_by_default) {
    chosen.mode = EncryptionMode::sse_s3;
  }
  chosen.is_bucket_key_enabled =
      chosen.mode == EncryptionMode::sse_kms &&
      requested.is_bucket_key_enabled.value_or(of_bucket.is_bucket_key_enabled);
  return chosen;
}

Task<Result<object::NewEncryption>> generate_data_key(KeyService* keys, const BucketRecord& bucket,
                                                      ObjectEncryption record, Instant deadline) {
  if (!record.is_encrypted()) co_return object::NewEncryption{};
  if (keys == nullptr) co_return no_key_service();
  KeyScope scope = key_scope(bucket.name, bucket.incarnation, record.kms_key_id);
  PREDA_CO_TRY(DataKey key, co_await keys->generate(std::move(scope), deadline));
  set_wrapped_key(record, std::move(key.wrapped));
  if (record.mode == EncryptionMode::sse_kms && record.kms_key_id.empty())
    record.kms_key_id = std::move(key.master_key);
  co_return object::NewEncryption{std::move(record), std::move(key.plaintext), bucket.incarnation};
}

Task<Result<object::NewEncryption>> default_encryption(meta::ObjectService& metadata,
                                                       KeyService* keys, std::string bucket,
                                                       Instant deadline,
                                                       s3::RequestedEncryption requested) {
  PREDA_CO_TRY(const meta::WriteContext context,
               co_await metadata.write_context(std::move(bucket), deadline));
  ObjectEncryption chosen = choose_encryption(requested, context);
  co_return co_await generate_data_key(keys, context.bucket, std::move(chosen), deadline);
}

Task<Result<void>> follow_bucket(KeyService* keys, const std::string& bucket,
                                 const object::NewEncryption& encryption, ObjectRecord& record,
                                 Instant deadline) {
  if (encryption.incarnation == Incarnation{} || encryption.incarnation == record.incarnation)
    co_return Result<void>{};
  KeyScope scope = key_scope(bucket, record.incarnation, encryption.record.kms_key_id);
  auto key = co_await keys->wrap(std::move(scope), encryption.data_key, deadline);
  if (!key) co_return make_error(ErrorCode::Unavailable, key.error().detail);
  set_wrapped_key(record.encryption, std::move(key->wrapped));
  co_return Result<void>{};
}

}  // namespace predastore::kms
