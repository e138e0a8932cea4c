#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "crypto/secret.h"
#include "model/layout.h"

// The uses of an object's data key. docs/internals/formats/encryption.md defines the derivations.
namespace predastore::object {

// The detail of InvalidArgument when an encrypted object or upload is used without its key.
inline constexpr const char* kDataKeyRequired = "the object is encrypted, and no key was provided";
// The detail of Unauthorized when a customer's key is not the one that the object was written with.
inline constexpr const char* kWrongCustomerKey = "the customer key does not match the object";

// The encryption of a new object. By default, none.
struct NewEncryption {
  ObjectEncryption record{};
  crypto::Secret data_key{};  // kDataKeyBytes raw bytes
  // The bucket whose key wrapped the data key, for `PutRequest::approve`. 0 for SSE-C.
  Incarnation incarnation{};
};

// SSE-C: generates a data key and wraps it with the customer's key of 32 raw bytes.
Result<NewEncryption> encrypt_for_customer(const crypto::Secret& customer_key);
// Returns the data key of an SSE-C record. Unauthorized with kWrongCustomerKey for another key.
Result<crypto::Secret> unwrap_for_customer(const ObjectEncryption& encryption,
                                           const crypto::Secret& customer_key);

// InvalidArgument if `encryption` needs a data key and `data_key` is not one.
Result<void> check_data_key(const ObjectEncryption& encryption, const crypto::Secret& data_key);

// The key of the packages of one part.
crypto::Secret part_key(const crypto::Secret& data_key, PartNumber number, std::string_view salt);

// The 16 bytes of a part's ETag, from the MD5 of its plaintext.
std::string etag_of_part(const ObjectEncryption& encryption, const crypto::Secret& data_key,
                         std::string md5);

// The form in which a checksum is stored. Unchanged unless the mode hides digests.
Result<ObjectChecksum> seal_checksum(const ObjectEncryption& encryption,
                                     const crypto::Secret& data_key, ObjectChecksum checksum);
// Restores `value`. A checksum that is not sealed needs no key. Corruption: a wrong key.
Result<void> open_checksum(const crypto::Secret& data_key, ObjectChecksum& checksum);
// Opens the checksums of the object and of its parts.
Result<void> open_checksums(const crypto::Secret& data_key, ObjectRecord& record);

}  // namespace predastore::object
