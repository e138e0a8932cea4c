#include "object/data_key.h"

#include <utility>

#include "base/codec.h"
#include "crypto/key_wrap.h"
#include "crypto/sealed.h"
#include "digest/hash.h"

namespace predastore::object {
namespace {

constexpr std::size_t kEtagBytes = 16;
constexpr std::size_t kCustomerKeyBytes = 32;

// HKDF-Expand (RFC 5869) with SHA-256, for one block of output.
crypto::Secret expand_key(const crypto::Secret& key, std::string info) {
  info.push_back('\x01');
  return crypto::Secret{digest::hmac_sha256(key.reveal(), info)};
}

crypto::Secret checksum_key(const crypto::Secret& data_key) {
  return expand_key(data_key, "predastore/1/checksum");
}

// A customer's key may not be uniformly random, so it also passes through HKDF-Extract.
Result<crypto::Secret> customer_wrapping_key(const crypto::Secret& customer_key,
                                             std::string_view salt) {
  if (customer_key.reveal().size() != kCustomerKeyBytes)
    return make_error(ErrorCode::InvalidArgument, "a customer key must have 32 bytes");
  const crypto::Secret extracted{digest::hmac_sha256(salt, customer_key.reveal())};
  return expand_key(extracted, "predastore/1/customer");
}

Result<void> require_data_key(const crypto::Secret& data_key) {
  if (data_key.reveal().size() == kDataKeyBytes) return {};
  return make_error(ErrorCode::InvalidArgument, kDataKeyRequired);
}

}  // namespace

Result<NewEncryption> encrypt_for_customer(const crypto::Secret& customer_key) {
  NewEncryption made;
  made.record.mode = EncryptionMode::sse_c;
  PREDA_TRY(made.data_key, crypto::random_key());
  PREDA_TRY(const crypto::Secret salt, crypto::random_key());
  made.record.customer_key_salt = salt.reveal().substr(0, kEncryptionSaltBytes);
  PREDA_TRY(const crypto::Secret wrapping_key,
            customer_wrapping_key(customer_key, made.record.customer_key_salt));
  PREDA_TRY(made.record.wrapped_key, crypto::wrap_key(wrapping_key, made.data_key));
  return made;
}

Result<crypto::Secret> unwrap_for_customer(const ObjectEncryption& encryption,
                                           const crypto::Secret& customer_key) {
  if (encryption.mode != EncryptionMode::sse_c)
    return make_error(ErrorCode::InvalidArgument, "the object does not use a customer key");
  PREDA_TRY(const crypto::Secret wrapping_key,
            customer_wrapping_key(customer_key, encryption.customer_key_salt));
  Result<crypto::Secret> data_key = crypto::unwrap_key(wrapping_key, encryption.wrapped_key);
  if (!data_key && data_key.error().code == ErrorCode::Corruption)
    return make_error(ErrorCode::Unauthorized, kWrongCustomerKey);
  return data_key;
}

Result<void> check_data_key(const ObjectEncryption& encryption, const crypto::Secret& data_key) {
  if (!encryption.is_encrypted()) return {};
  return require_data_key(data_key);
}

crypto::Secret part_key(const crypto::Secret& data_key, PartNumber number, std::string_view salt) {
  Encoder info;
  info.raw(as_bytes("predastore/1/part")).be(number.value()).raw(as_bytes(salt));
  return expand_key(data_key, std::move(info).take());
}

std::string etag_of_part(const ObjectEncryption& encryption, const crypto::Secret& data_key,
                         std::string md5) {
  if (!encryption.hides_digests()) return md5;
  const crypto::Secret key = expand_key(data_key, "predastore/1/etag");
  return digest::hmac_sha256(key.reveal(), md5).substr(0, kEtagBytes);
}

Result<ObjectChecksum> seal_checksum(const ObjectEncryption& encryption,
                                     const crypto::Secret& data_key, ObjectChecksum checksum) {
  if (!encryption.hides_digests() || checksum.value.empty()) return checksum;
  PREDA_CHECK(require_data_key(data_key));
  PREDA_TRY(checksum.sealed_value, crypto::seal(checksum_key(data_key).reveal(), checksum.value));
  checksum.value.clear();
  return checksum;
}

Result<void> open_checksum(const crypto::Secret& data_key, ObjectChecksum& checksum) {
  if (!checksum.is_sealed()) return {};
  PREDA_CHECK(require_data_key(data_key));
  PREDA_TRY(checksum.value, crypto::unseal(checksum_key(data_key).reveal(), checksum.sealed_value));
  checksum.sealed_value.clear();
  return {};
}

Result<void> open_checksums(const crypto::Secret& data_key, ObjectRecord& record) {
  // The only part of a simple upload has the checksum of its object.
  const bool is_shared = record.parts.size() == 1 && record.parts[0].checksum == record.checksum;
  PREDA_CHECK(open_checksum(data_key, record.checksum));
  if (is_shared) record.parts[0].checksum = record.checksum;
  for (ObjectPart& part : record.parts) {
    PREDA_CHECK(open_checksum(data_key, part.checksum));
  }
  return {};
}

}  // namespace predastore::object
