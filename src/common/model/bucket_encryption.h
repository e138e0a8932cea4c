#pragma once

#include <cstdint>
#include <string>

#include "model/encryption.h"

namespace predastore {

// BlockedEncryptionTypes, as the client set it. The numbers are in stored records.
enum class BlockedEncryption : std::uint8_t { unspecified = 0, none = 1, sse_c = 2 };

// The settings of PutBucketEncryption.
struct BucketEncryption {
  EncryptionMode mode = EncryptionMode::none;  // of objects whose request specifies none; not SSE-C
  std::string kms_key_id{};                    // SSE-KMS; empty: the default master key
  bool is_bucket_key_enabled = false;          // only reported
  BlockedEncryption blocked = BlockedEncryption::unspecified;

  friend bool operator==(const BucketEncryption&, const BucketEncryption&) = default;
};

}  // namespace predastore
