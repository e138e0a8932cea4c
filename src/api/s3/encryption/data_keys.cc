#include "s3/encryption/data_keys.h"

#include <utility>

#include "kms/object_keys.h"
#include "s3/error_translation.h"

namespace predastore::s3 {
namespace {

// `key_id` is the master key that the client named, if any.
S3Error from_key_error(const Error& error, std::string_view key_id) {
  if (error.code == ErrorCode::NotFound && !key_id.empty()) return unknown_kms_key(key_id);
  if (error.code == ErrorCode::Corruption) return to_s3_error(error);
  // The request has changed nothing, so no error may report an unknown outcome.
  S3Error translation = to_s3_error(make_error(ErrorCode::Unavailable, error.detail));
  if (error.code == ErrorCode::Unsupported) {
    translation = S3Error{S3Code::NotImplemented,
                          "SSE-S3 and SSE-KMS require a master key. Run `predastore kms init`."}
                      .with("Header", kEncryptionHeader);
  }
  translation.log_detail = error.to_string();
  return translation;
}

Task<S3Result<crypto::Secret>> unwrap_data_key(Call& call, const ObjectEncryption& encryption) {
  if (call.services.keys == nullptr) co_return from_key_error(kms::no_key_service(), {});
  kms::WrappedKey wrapped{encryption.bucket_key_id, encryption.wrapped_key};
  auto key = co_await call.services.keys->unwrap(std::move(wrapped), call.deadline());
  if (!key) co_return from_key_error(key.error(), {});
  co_return *std::move(key);
}

S3Result<void> require_secure_transport(const Call& call) {
  if (call.permit.client().is_secure) return {};
  return S3Error{S3Code::InvalidArgument,
                 "Requests specifying Server Side Encryption with Customer provided keys must be "
                 "made over a secure connection."}
      .with("ArgumentName", kEncryptionHeader);
}

// AccessDenied for the wrong key.
S3Result<crypto::Secret> customer_data_key(const Call& call, const ObjectEncryption& encryption,
                                           const CustomerKeyHeaders& names) {
  PREDA_CHECK(require_secure_transport(call));
  PREDA_TRY(const crypto::Secret customer_key, parse_customer_key(call.headers(), names));
  Result<crypto::Secret> key = object::unwrap_for_customer(encryption, customer_key);
  if (key || key.error().code != ErrorCode::Unauthorized) return as_s3(std::move(key));
  return S3Error{S3Code::AccessDenied,
                 "Requests specifying Server Side Encryption with Customer provided keys must "
                 "provide the correct secret key."};
}

S3Error inapplicable_encryption() {
  return S3Error{S3Code::InvalidRequest,
                 "The encryption parameters are not applicable to this object."};
}

// The data key of an SSE-C object. For other objects the result is empty.
S3Result<crypto::Secret> check_read(const Call& call, const ObjectEncryption& encryption,
                                    const CustomerKeyHeaders& names) {
  if (call.operation.is_read() && call.headers().find(kEncryptionHeader) != nullptr) {
    return S3Error{S3Code::InvalidArgument,
                   "x-amz-server-side-encryption header is not supported for this operation."}
        .with("ArgumentName", kEncryptionHeader);
  }
  // As at AWS, no policy or ACL makes such an object public.
  if (encryption.mode == EncryptionMode::sse_kms && call.request.signer().is_anonymous()) {
    return S3Error{S3Code::InvalidArgument,
                   "Requests specifying Server Side Encryption with AWS KMS managed keys require "
                   "AWS Signature Version 4."}
        .with("ArgumentName", "Authorization");
  }
  const bool has_key = names.are_in(call.headers());
  if (encryption.mode != EncryptionMode::sse_c) {
    if (has_key) return inapplicable_encryption();
    return crypto::Secret{};
  }
  if (has_key) return customer_data_key(call, encryption, names);
  return S3Error{S3Code::InvalidRequest,
                 "The object was stored using a form of Server Side Encryption. The correct "
                 "parameters must be provided to retrieve the object."};
}

// Like check_read(), but the key is optional. Some clients repeat the headers that started the
// upload, which is harmless unless they expect an encryption that the upload does not have.
S3Result<crypto::Secret> check_upload(const Call& call, const ObjectEncryption& encryption) {
  if (const std::string* algorithm = call.headers().find(kEncryptionHeader)) {
    PREDA_TRY(const EncryptionMode mode, parse_encryption_algorithm(*algorithm, kEncryptionHeader));
    if (mode != encryption.mode) return inapplicable_encryption();
  }
  if (!kCustomerKeyHeaders.are_in(call.headers())) return crypto::Secret{};
  if (encryption.mode != EncryptionMode::sse_c) return inapplicable_encryption();
  S3Result<crypto::Secret> key = customer_data_key(call, encryption, kCustomerKeyHeaders);
  if (key || key.error().code != S3Code::AccessDenied) return key;
  return S3Error{S3Code::InvalidRequest,
                 "The provided encryption parameters did not match the ones used originally."};
}

Task<S3Result<meta::WriteContext>> find_write_context(Call& call) {
  meta::ObjectService& metadata = call.objects().metadata();
  auto context = co_await metadata.write_context(call.bucket(), call.deadline());
  const Incarnation permitted = call.permit.bucket().incarnation;
  if (context && permitted != Incarnation{} && context->bucket.incarnation != permitted)
    context = co_await metadata.fetch_write_context(call.bucket(), call.deadline());
  co_return as_s3(std::move(context), ErrorContext::write);
}

}  // namespace

Task<S3Result<object::NewEncryption>> new_encryption(Call& call) {
  PREDA_CO_TRY(const RequestedEncryption requested, parse_encryption_headers(call.headers()));
  PREDA_CO_TRY(const meta::WriteContext context, co_await find_write_context(call));
  if (requested.mode == EncryptionMode::sse_c) {
    PREDA_CO_CHECK(require_secure_transport(call));
    if (context.bucket.encryption.blocked == BlockedEncryption::sse_c) {
      co_return S3Error{S3Code::AccessDenied,
                        "This bucket has blocked upload requests that specify Server Side "
                        "Encryption with Customer provided keys (SSE-C). Please specify a "
                        "different server-side encryption type."};
    }
    co_return as_s3(object::encrypt_for_customer(requested.customer_key));
  }
  const ObjectEncryption chosen = kms::choose_encryption(requested, context);
  if (!chosen.is_encrypted()) co_return object::NewEncryption{};
  auto generated =
      co_await kms::generate_data_key(call.services.keys, context.bucket, chosen, call.deadline());
  if (!generated) co_return from_key_error(generated.error(), chosen.kms_key_id);
  co_return *std::move(generated);
}

Task<S3Result<void>> check_master_key(Call& call, std::string key_id) {
  if (call.services.keys == nullptr) co_return from_key_error(kms::no_key_service(), key_id);
  std::string name{master_key_name(key_id)};
  const auto checked = co_await call.services.keys->check_key(std::move(name), call.deadline());
  if (!checked) co_return from_key_error(checked.error(), key_id);
  co_return S3Result<void>{};
}

Task<S3Result<void>> unlock_reader(Call& call, object::ObjectReader& reader,
                                   CustomerKeyHeaders names) {
  const ObjectEncryption& encryption = reader.record().encryption;
  PREDA_CO_TRY(crypto::Secret key, check_read(call, encryption, names));
  if (!encryption.is_encrypted()) co_return S3Result<void>{};
  if (key.empty()) {
    PREDA_CO_TRY(key, co_await unwrap_data_key(call, encryption));
  }
  co_return as_s3(reader.unlock(std::move(key)));
}

Task<S3Result<void>> unlock_record(Call& call, ObjectRecord& record, bool needs_checksums) {
  PREDA_CO_TRY(crypto::Secret key, check_read(call, record.encryption, kCustomerKeyHeaders));
  if (!needs_checksums || !record.encryption.hides_digests()) co_return S3Result<void>{};
  if (key.empty()) {
    PREDA_CO_TRY(key, co_await unwrap_data_key(call, record.encryption));
  }
  co_return as_s3(object::open_checksums(key, record));
}

Task<S3Result<crypto::Secret>> upload_data_key(Call& call, const ObjectEncryption& encryption) {
  PREDA_CO_TRY(crypto::Secret key, check_upload(call, encryption));
  if (!key.empty() || !encryption.is_encrypted()) co_return key;
  if (encryption.mode == EncryptionMode::sse_c) co_return missing_upload_key();
  co_return co_await unwrap_data_key(call, encryption);
}

Task<S3Result<crypto::Secret>> upload_checksum_key(Call& call, const ObjectEncryption& encryption) {
  PREDA_CO_TRY(crypto::Secret key, check_upload(call, encryption));
  if (encryption.mode != EncryptionMode::sse_kms) co_return key;
  co_return co_await unwrap_data_key(call, encryption);
}

S3Error missing_upload_key() {
  return S3Error{S3Code::InvalidRequest,
                 "The multipart upload initiate requested encryption. Subsequent part requests "
                 "must include the appropriate encryption parameters."};
}

S3Result<void> open_or_omit_checksum(const crypto::Secret& key, ObjectChecksum& checksum) {
  if (key.empty() && checksum.is_sealed()) checksum = {};
  return as_s3(object::open_checksum(key, checksum));
}

S3Result<void> open_part_checksums(const crypto::Secret& key,
                                   std::vector<meta::PartRecord>& parts) {
  for (meta::PartRecord& record : parts) {
    PREDA_CHECK(open_or_omit_checksum(key, record.part.checksum));
    PREDA_CHECK(open_or_omit_checksum(key, record.part.default_checksum));
  }
  return {};
}

}  // namespace predastore::s3
