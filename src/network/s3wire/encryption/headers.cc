#include "s3wire/encryption/headers.h"

#include <algorithm>
#include <array>
#include <boost/json/parse.hpp>
#include <utility>

#include "base/text.h"
#include "digest/hash.h"

namespace predastore::s3 {
namespace {

constexpr std::size_t kCustomerKeyBytes = 32;
constexpr std::string_view kAes256 = "AES256";

S3Error invalid_encryption_header(std::string message, std::string_view name) {
  return S3Error{S3Code::InvalidArgument, std::move(message)}.with("ArgumentName",
                                                                   std::string{name});
}

S3Error incomplete_customer_key(std::string_view missing, std::string_view name) {
  return invalid_encryption_header(
      "Requests specifying Server Side Encryption with Customer provided keys must provide " +
          std::string{missing} + ".",
      name);
}

bool is_object_of_strings(const std::string& json) {
  boost::system::error_code error;
  const boost::json::value value = boost::json::parse(json, error);
  return !error && value.is_object() &&
         std::ranges::all_of(value.get_object(),
                             [](const auto& member) { return member.value().is_string(); });
}

S3Result<void> check_kms_context(const std::string& encoded) {
  if (encoded.size() > kKmsContextMaxBytes) {
    return invalid_encryption_header("The encryption context must not be longer than " +
                                         std::to_string(kKmsContextMaxBytes) + " bytes.",
                                     kKmsContextHeader);
  }
  const std::optional<std::string> json = from_base64(encoded);
  if (json && is_object_of_strings(*json)) return {};
  return invalid_encryption_header(
      "The header 'x-amz-server-side-encryption-context' shall be Base64-encoded UTF-8 string "
      "holding JSON which represents a string-string map",
      kKmsContextHeader);
}

S3Result<void> parse_kms_headers(const http::Headers& headers, RequestedEncryption& requested) {
  const std::string* key_id = headers.find(kKmsKeyIdHeader);
  const std::string* context = headers.find(kKmsContextHeader);
  if ((key_id != nullptr || context != nullptr) && requested.mode != EncryptionMode::sse_kms) {
    return invalid_encryption_header(
        "Server Side Encryption with AWS KMS managed key requires HTTP header "
        "x-amz-server-side-encryption : aws:kms",
        kEncryptionHeader);
  }
  if (key_id != nullptr && !key_id->empty()) {
    PREDA_CHECK(check_kms_key_id(*key_id));
    requested.kms_key_id = *key_id;
  }
  if (context != nullptr) {
    PREDA_CHECK(check_kms_context(*context));
    requested.kms_context = *context;
  }
  if (const std::string* flag = headers.find(kBucketKeyHeader)) {
    const std::string value = http::to_lower(*flag);
    if (value != "true" && value != "false")
      return invalid_encryption_header("The value must be true or false.", kBucketKeyHeader);
    requested.is_bucket_key_enabled = value == "true";
  }
  return {};
}

}  // namespace

bool CustomerKeyHeaders::are_in(const http::Headers& headers) const {
  return headers.find(algorithm) != nullptr || headers.find(key) != nullptr ||
         headers.find(key_md5) != nullptr;
}

bool is_unknown_encryption_header(std::string_view name) {
  static constexpr auto kKnown = std::to_array<std::string_view>(
      {kEncryptionHeader, kKmsKeyIdHeader, kKmsContextHeader, kBucketKeyHeader,
       kCustomerKeyHeaders.algorithm, kCustomerKeyHeaders.key, kCustomerKeyHeaders.key_md5,
       kSourceKeyHeaders.algorithm, kSourceKeyHeaders.key, kSourceKeyHeaders.key_md5});
  return (name.starts_with(kEncryptionHeader) ||
          name.starts_with("x-amz-copy-source-server-side-encryption-")) &&
         std::ranges::find(kKnown, name) == kKnown.end();
}

S3Result<RequestedEncryption> parse_encryption_headers(const http::Headers& headers) {
  RequestedEncryption requested;
  const std::string* algorithm = headers.find(kEncryptionHeader);
  if (kCustomerKeyHeaders.are_in(headers)) {
    if (algorithm != nullptr) {
      return invalid_encryption_header(
          "Server Side Encryption with Customer provided key is incompatible with the encryption "
          "method specified",
          kEncryptionHeader);
    }
    requested.mode = EncryptionMode::sse_c;
    PREDA_TRY(requested.customer_key, parse_customer_key(headers, kCustomerKeyHeaders));
  } else if (algorithm != nullptr) {
    PREDA_TRY(requested.mode, parse_encryption_algorithm(*algorithm, kEncryptionHeader));
  }
  PREDA_CHECK(parse_kms_headers(headers, requested));
  return requested;
}

S3Result<crypto::Secret> parse_customer_key(const http::Headers& headers,
                                            const CustomerKeyHeaders& names) {
  const std::string* algorithm = headers.find(names.algorithm);
  if (algorithm == nullptr)
    return incomplete_customer_key("a valid encryption algorithm", names.algorithm);
  if (*algorithm != kAes256)
    return S3Error{S3Code::InvalidEncryptionAlgorithmError}.with("ArgumentName", names.algorithm);
  const std::string* encoded = headers.find(names.key);
  if (encoded == nullptr) return incomplete_customer_key("an appropriate secret key", names.key);
  crypto::Secret key{from_base64(*encoded).value_or("")};
  if (key.reveal().size() != kCustomerKeyBytes) {
    return invalid_encryption_header("The secret key was invalid for the specified algorithm.",
                                     names.key);
  }
  const std::string* md5 = headers.find(names.key_md5);
  if (md5 == nullptr)
    return incomplete_customer_key("the client calculated MD5 of the secret key", names.key_md5);
  if (from_base64(*md5) != digest::md5(key.reveal())) {
    return invalid_encryption_header(
        "The calculated MD5 hash of the key did not match the hash that was provided.",
        names.key_md5);
  }
  return key;
}

S3Result<EncryptionMode> parse_encryption_algorithm(std::string_view text, std::string_view name) {
  if (text == kAes256) return EncryptionMode::sse_s3;
  if (text == "aws:kms") return EncryptionMode::sse_kms;
  if (text == "aws:kms:dsse") {
    return S3Error{S3Code::NotImplemented, "Dual-layer encryption is not supported. Use aws:kms."}
        .with("Header", std::string{name});
  }
  return invalid_encryption_header("The encryption method specified is not supported", name);
}

std::string_view encryption_algorithm_name(EncryptionMode mode) {
  if (mode == EncryptionMode::sse_s3) return kAes256;
  return mode == EncryptionMode::sse_kms ? "aws:kms" : "";
}

S3Result<void> check_kms_key_id(std::string_view key_id) {
  const auto is_visible = [](char c) { return c > ' ' && c < '\x7f'; };
  if (key_id.size() <= kKmsKeyIdMaxBytes && std::ranges::all_of(key_id, is_visible) &&
      !master_key_name(key_id).empty())
    return {};
  return S3Error{S3Code::KmsNotFoundException,
                 "The key id must be the name of a master key, or an ARN that ends in key/NAME."};
}

std::string_view master_key_name(std::string_view key_id) {
  constexpr std::string_view kResource = ":key/";
  const std::size_t at = key_id.find(kResource);
  if (!key_id.starts_with("arn:aws:kms:") || at == std::string_view::npos) return key_id;
  return key_id.substr(at + kResource.size());
}

S3Error unknown_kms_key(std::string_view key_id) {
  return S3Error{S3Code::KmsNotFoundException,
                 "Master key '" + std::string{master_key_name(key_id)} +
                     "' does not exist. Create it with `predastore kms key create`."};
}

http::Headers encryption_headers(const ObjectEncryption& encryption, const http::Headers& request) {
  http::Headers headers;
  if (encryption.mode == EncryptionMode::sse_c) {
    headers.add(kCustomerKeyHeaders.algorithm, std::string{kAes256});
    if (const std::string* md5 = request.find(kCustomerKeyHeaders.key_md5))
      headers.add(kCustomerKeyHeaders.key_md5, *md5);
  } else if (encryption.is_encrypted()) {
    headers.add(kEncryptionHeader, std::string{encryption_algorithm_name(encryption.mode)});
  }
  if (encryption.mode == EncryptionMode::sse_kms) {
    headers.add(kKmsKeyIdHeader, encryption.kms_key_id);
    if (encryption.is_bucket_key_enabled) headers.add(kBucketKeyHeader, "true");
  }
  return headers;
}

http::Headers new_encryption_headers(const ObjectEncryption& encryption,
                                     const http::Headers& request) {
  http::Headers headers = encryption_headers(encryption, request);
  if (!encryption.kms_context.empty()) headers.add(kKmsContextHeader, encryption.kms_context);
  return headers;
}

}  // namespace predastore::s3
