#include "crypto/aes_gcm.h"

#include <openssl/err.h>
#include <openssl/evp.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "crypto/x509.h"

namespace predastore::crypto {
namespace {

constexpr std::size_t kGcmMessageMaxBytes = std::numeric_limits<int>::max();

// Fetched once: EVP_aes_256_gcm() looks the implementation up at every use.
const EVP_CIPHER* gcm_cipher() {
  static const EVP_CIPHER* const cipher = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  return cipher;
}

const unsigned char* gcm_input(ByteSpan bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* gcm_output(MutableByteSpan bytes) {
  return reinterpret_cast<unsigned char*>(bytes.data());
}

}  // namespace

void AesGcm::Free::operator()(evp_cipher_ctx_st* context) const { EVP_CIPHER_CTX_free(context); }

Result<AesGcm> AesGcm::make(const Secret& key) {
  if (key.reveal().size() != kKeyBytes)
    return make_error(ErrorCode::InvalidArgument, "an AES-256 key must have 32 bytes");
  Context context{EVP_CIPHER_CTX_new()};
  if (!context || gcm_cipher() == nullptr ||
      EVP_EncryptInit_ex2(context.get(), gcm_cipher(), gcm_input(as_bytes(key.reveal())), nullptr,
                          nullptr) != 1)
    return openssl_error("failed to initialize AES-256-GCM");
  return AesGcm{std::move(context)};
}

Result<void> AesGcm::encrypt(const Nonce& nonce, ByteSpan plaintext, MutableByteSpan out) {
  PREDA_ASSERT(out.size() == plaintext.size() + kTagBytes && out.size() <= kGcmMessageMaxBytes);
  EVP_CIPHER_CTX* const context = context_.get();
  unsigned char* const tag = gcm_output(out.last(kTagBytes));
  int size = 0;
  if (EVP_EncryptInit_ex2(context, nullptr, nullptr, gcm_input(nonce), nullptr) != 1 ||
      EVP_EncryptUpdate(context, gcm_output(out), &size, gcm_input(plaintext),
                        static_cast<int>(plaintext.size())) != 1 ||
      EVP_EncryptFinal_ex(context, tag, &size) != 1 ||
      EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, kTagBytes, tag) != 1)
    return openssl_error("failed to encrypt data");
  return {};
}

Result<void> AesGcm::decrypt(const Nonce& nonce, ByteSpan message, MutableByteSpan out) {
  PREDA_ASSERT(message.size() == out.size() + kTagBytes && message.size() <= kGcmMessageMaxBytes);
  EVP_CIPHER_CTX* const context = context_.get();
  std::array<std::byte, kTagBytes> tag{};
  std::ranges::copy(message.last(kTagBytes), tag.begin());
  int size = 0;
  if (EVP_DecryptInit_ex2(context, nullptr, nullptr, gcm_input(nonce), nullptr) != 1 ||
      EVP_DecryptUpdate(context, gcm_output(out), &size, gcm_input(message),
                        static_cast<int>(out.size())) != 1 ||
      EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag.data()) != 1)
    return openssl_error("failed to decrypt data");
  if (EVP_DecryptFinal_ex(context, gcm_output(tag), &size) == 1) return {};
  ERR_clear_error();  // TLS on this thread would take a queued error for its own
  return make_error(ErrorCode::Corruption, "failed to decrypt data: wrong key or modified data");
}

}  // namespace predastore::crypto
