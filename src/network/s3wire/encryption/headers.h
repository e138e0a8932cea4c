#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "crypto/secret.h"
#include "http/message.h"
#include "model/encryption.h"
#include "s3wire/error_table.h"

// The headers of server-side encryption. No error repeats a customer's key or its MD5.
namespace predastore::s3 {

inline constexpr const char* kEncryptionHeader = "x-amz-server-side-encryption";
inline constexpr const char* kKmsKeyIdHeader = "x-amz-server-side-encryption-aws-kms-key-id";
inline constexpr const char* kKmsContextHeader = "x-amz-server-side-encryption-context";
inline constexpr const char* kBucketKeyHeader = "x-amz-server-side-encryption-bucket-key-enabled";

inline constexpr std::size_t kKmsKeyIdMaxBytes = 256;
inline constexpr std::size_t kKmsContextMaxBytes = 2048;  // encoded

// The three headers that carry a customer's key.
struct CustomerKeyHeaders {
  const char* algorithm;
  const char* key;
  const char* key_md5;

  bool are_in(const http::Headers& headers) const;  // any of them
};
inline constexpr CustomerKeyHeaders kCustomerKeyHeaders{
    "x-amz-server-side-encryption-customer-algorithm", "x-amz-server-side-encryption-customer-key",
    "x-amz-server-side-encryption-customer-key-md5"};
inline constexpr CustomerKeyHeaders kSourceKeyHeaders{
    "x-amz-copy-source-server-side-encryption-customer-algorithm",
    "x-amz-copy-source-server-side-encryption-customer-key",
    "x-amz-copy-source-server-side-encryption-customer-key-md5"};

// Whether `name`, in lower case, looks like an encryption header but is none of the above.
bool is_unknown_encryption_header(std::string_view name);

// The encryption that a write requests.
struct RequestedEncryption {
  EncryptionMode mode = EncryptionMode::none;  // none: the default applies
  std::string kms_key_id{};
  std::string kms_context{};  // base64
  std::optional<bool> is_bucket_key_enabled{};
  crypto::Secret customer_key{};
};
S3Result<RequestedEncryption> parse_encryption_headers(const http::Headers& headers);
// The raw key, after checking its algorithm, size and MD5.
S3Result<crypto::Secret> parse_customer_key(const http::Headers& headers,
                                            const CustomerKeyHeaders& names);

// "AES256" or "aws:kms", for `name` in a header or in XML.
S3Result<EncryptionMode> parse_encryption_algorithm(std::string_view text, std::string_view name);
std::string_view encryption_algorithm_name(EncryptionMode mode);  // empty for none and SSE-C

// A key id is the name of a master key, or "arn:aws:kms:REGION:ACCOUNT:key/NAME".
S3Result<void> check_kms_key_id(std::string_view key_id);
std::string_view master_key_name(std::string_view key_id);
S3Error unknown_kms_key(std::string_view key_id);

// The response headers that describe `encryption`. The MD5 of a customer's key is not stored, so it
// comes from the request, whose key the caller has verified.
http::Headers encryption_headers(const ObjectEncryption& encryption, const http::Headers& request);
// The same for a new object or upload, which also reports its context.
http::Headers new_encryption_headers(const ObjectEncryption& encryption,
                                     const http::Headers& request);

}  // namespace predastore::s3
