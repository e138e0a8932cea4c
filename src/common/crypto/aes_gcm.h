#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <utility>

#include "base/buffer.h"
#include "base/result.h"
#include "crypto/secret.h"

struct evp_cipher_ctx_st;

namespace predastore::crypto {

// AES-256-GCM for many messages under one key, without associated data. The caller never encrypts
// two messages with the same nonce. One thread at a time.
class AesGcm {
 public:
  static constexpr std::size_t kKeyBytes = 32;
  static constexpr std::size_t kTagBytes = 16;
  using Nonce = std::array<std::byte, 12>;

  static Result<AesGcm> make(const Secret& key);

  // Writes the ciphertext and then the tag. `out` is kTagBytes longer than `plaintext`.
  Result<void> encrypt(const Nonce& nonce, ByteSpan plaintext, MutableByteSpan out);
  // `out` is kTagBytes shorter than `message`. After Corruption its contents must not be used.
  Result<void> decrypt(const Nonce& nonce, ByteSpan message, MutableByteSpan out);

 private:
  struct Free {
    void operator()(evp_cipher_ctx_st* context) const;
  };
  using Context = std::unique_ptr<evp_cipher_ctx_st, Free>;

  explicit AesGcm(Context context) : context_(std::move(context)) {}

  Context context_;
};

}  // namespace predastore::crypto
