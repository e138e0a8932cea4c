#include "crypto/sealed.h"

#include <openssl/rand.h>

#include "crypto/x509.h"

namespace predastore::crypto {
namespace {

constexpr std::size_t kNonceBytes = 12;
constexpr std::size_t kTagBytes = 16;
constexpr std::size_t kTextMaxBytes = 1 << 20;
using CipherPtr = std::unique_ptr<EVP_CIPHER_CTX, Deleter<EVP_CIPHER_CTX_free>>;

const unsigned char* raw(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* raw(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

Result<void> check_key(std::string_view key, std::size_t text_bytes) {
  if (key.size() == kSealKeyBytes && text_bytes <= kTextMaxBytes) return {};
  return make_error(ErrorCode::InvalidArgument, "invalid encryption key size or message length");
}

}  // namespace

Result<std::string> seal(std::string_view key, std::string_view text) {
  PREDA_CHECK(check_key(key, text.size()));
  std::string nonce(kNonceBytes, '\0');
  std::string sealed(text.size(), '\0');
  std::string tag(kTagBytes, '\0');
  int size = 0;
  const CipherPtr cipher{EVP_CIPHER_CTX_new()};
  if (!cipher || RAND_bytes(raw(nonce), kNonceBytes) != 1 ||
      EVP_EncryptInit_ex(cipher.get(), EVP_aes_256_gcm(), nullptr, raw(key), raw(nonce)) != 1 ||
      EVP_EncryptUpdate(cipher.get(), raw(sealed), &size, raw(text),
                        static_cast<int>(text.size())) != 1 ||
      EVP_EncryptFinal_ex(cipher.get(), raw(tag), &size) != 1 ||
      EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes, tag.data()) != 1)
    return openssl_error("failed to encrypt data");
  return nonce + sealed + tag;
}

Result<std::string> unseal(std::string_view key, std::string_view sealed) {
  PREDA_CHECK(check_key(key, sealed.size()));
  if (sealed.size() < kNonceBytes + kTagBytes)
    return make_error(ErrorCode::Corruption, "the encrypted data is truncated");
  const std::string_view nonce = sealed.substr(0, kNonceBytes);
  const std::string_view body = sealed.substr(kNonceBytes, sealed.size() - kNonceBytes - kTagBytes);
  std::string tag{sealed.substr(sealed.size() - kTagBytes)};
  std::string text(body.size() + kTagBytes, '\0');
  int size = 0;
  int rest = 0;
  const CipherPtr cipher{EVP_CIPHER_CTX_new()};
  if (!cipher ||
      EVP_DecryptInit_ex(cipher.get(), EVP_aes_256_gcm(), nullptr, raw(key), raw(nonce)) != 1 ||
      EVP_DecryptUpdate(cipher.get(), raw(text), &size, raw(body), static_cast<int>(body.size())) !=
          1 ||
      EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_SET_TAG, kTagBytes, tag.data()) != 1)
    return openssl_error("failed to decrypt data");
  if (EVP_DecryptFinal_ex(cipher.get(), raw(text) + size, &rest) != 1)
    return make_error(ErrorCode::Corruption, "failed to decrypt data: wrong key or modified data");
  text.resize(static_cast<std::size_t>(size) + static_cast<std::size_t>(rest));
  return text;
}

}  // namespace predastore::crypto
