#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "model/limits.h"

// Server-side encryption as the metadata records it. See docs/internals/formats/encryption.md.
namespace predastore {

// The numbers are in stored records.
enum class EncryptionMode : std::uint8_t { none = 0, sse_s3 = 1, sse_kms = 2, sse_c = 3 };

// How a version or a multipart upload is encrypted. Holds no plaintext key.
struct ObjectEncryption {
  EncryptionMode mode = EncryptionMode::none;
  std::string wrapped_key{};        // the data key, wrapped by the bucket key or the customer's key
  std::string bucket_key_id{};      // SSE-S3 and SSE-KMS
  std::string customer_key_salt{};  // SSE-C
  // SSE-KMS. Stored only to be reported to clients.
  std::string kms_key_id{};
  std::string kms_context{};
  bool is_bucket_key_enabled = false;

  bool is_encrypted() const { return mode != EncryptionMode::none; }
  // Whether ETags and checksums are keyed, so that they do not confirm guessed contents.
  bool hides_digests() const {
    return mode == EncryptionMode::sse_kms || mode == EncryptionMode::sse_c;
  }
  friend bool operator==(const ObjectEncryption&, const ObjectEncryption&) = default;
};

inline constexpr std::size_t kDataKeyBytes = 32;
inline constexpr std::size_t kEncryptionSaltBytes = 16;

// An encrypted part is a sequence of packages: ciphertext, then a tag. Only the last one is shorter
// than a segment, so stripes and chunks hold whole packages.
inline constexpr std::size_t kPackageBytes = kSegmentSizeBytes;
inline constexpr std::size_t kPackageTagBytes = 16;
inline constexpr std::size_t kPackagePlainBytes = kPackageBytes - kPackageTagBytes;

constexpr std::uint64_t package_count(std::uint64_t plain_bytes) {
  return plain_bytes / kPackagePlainBytes + (plain_bytes % kPackagePlainBytes != 0 ? 1 : 0);
}
constexpr std::uint64_t encrypted_size(std::uint64_t plain_bytes) {
  return plain_bytes + kPackageTagBytes * package_count(plain_bytes);
}
// The plaintext that fits into the full packages within `stored_bytes`.
constexpr std::uint64_t plain_capacity(std::uint64_t stored_bytes) {
  return stored_bytes / kPackageBytes * kPackagePlainBytes;
}

}  // namespace predastore
