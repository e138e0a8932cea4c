#include "minio_admin/encrypted_body.h"

#include <argon2.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <memory>
#include <utility>

#include "crypto/x509.h"

namespace predastore::minio_admin {
namespace {

constexpr std::size_t kSaltBytes = 32;
constexpr std::size_t kNonceBytes = 8;
constexpr std::size_t kHeaderBytes = kSaltBytes + 1 + kNonceBytes;
constexpr std::size_t kFragmentBytes = 16384;
constexpr std::size_t kTagBytes = 16;
constexpr std::size_t kKeyBytes = 32;
constexpr int kPbkdf2Rounds = 8192;

const unsigned char* input_of(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* output_of(std::string& bytes) {
  return reinterpret_cast<unsigned char*>(bytes.data());
}
int length_of(std::string_view bytes) { return static_cast<int>(bytes.size()); }

Error damaged_body() {
  return make_error(ErrorCode::InvalidArgument,
                    "cannot decrypt the request body: it is damaged, or was not encrypted with "
                    "the secret key that signed the request");
}

Result<std::string> generate_bytes(std::size_t count) {
  std::string bytes(count, '\0');
  if (RAND_bytes(output_of(bytes), length_of(bytes)) != 1)
    return crypto::openssl_error("failed to generate random bytes");
  return bytes;
}

// Processes the fragments of one body in order, after start().
class FragmentCipher {
 public:
  FragmentCipher(const BodyKey& key, std::string_view nonce) : key_(key), nonce_(nonce) {}

  Result<void> start() {
    PREDA_TRY(const std::string tag, encrypt({}));
    associated_ = '\0' + tag;
    return {};
  }
  void mark_last() { associated_.front() = '\x80'; }

  Result<std::string> encrypt(std::string_view plaintext) {
    std::string text{plaintext};
    std::string tag(kTagBytes, '\0');
    int size = 0;
    if (!transform(text, true) || EVP_CipherFinal_ex(context_.get(), output_of(tag), &size) != 1 ||
        EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_GET_TAG, kTagBytes, tag.data()) != 1)
      return crypto::openssl_error("failed to encrypt an admin response");
    return text + tag;
  }

  Result<std::string> decrypt(std::string_view fragment) {
    if (fragment.size() < kTagBytes) return damaged_body();
    std::string text{fragment.substr(0, fragment.size() - kTagBytes)};
    std::string tag{fragment.substr(text.size())};
    if (!transform(text, false) ||
        EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag.data()) != 1)
      return crypto::openssl_error("failed to decrypt an admin request");
    int size = 0;
    if (EVP_CipherFinal_ex(context_.get(), output_of(tag), &size) == 1) return text;
    ERR_clear_error();
    return damaged_body();
  }

 private:
  bool transform(std::string& text, bool encrypts) {
    std::string nonce{nonce_};
    for (unsigned shift = 0; shift < 32; shift += 8) nonce += static_cast<char>(number_ >> shift);
    ++number_;
    const bool is_chacha = key_.parameters.suite == CipherSuite::argon2id_chacha;
    EVP_CIPHER_CTX* const context = context_.get();
    const auto update = [context](unsigned char* out, std::string_view in) {
      int size = 0;
      return in.empty() || EVP_CipherUpdate(context, out, &size, input_of(in), length_of(in)) == 1;
    };
    return context != nullptr &&
           EVP_CipherInit_ex(context, is_chacha ? EVP_chacha20_poly1305() : EVP_aes_256_gcm(),
                             nullptr, input_of(key_.key.reveal()), input_of(nonce),
                             encrypts ? 1 : 0) == 1 &&
           update(nullptr, associated_) && update(output_of(text), text);
  }

  const BodyKey& key_;
  std::string_view nonce_;
  std::uint32_t number_ = 0;
  std::string associated_;
  std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> context_{EVP_CIPHER_CTX_new(),
                                                                      EVP_CIPHER_CTX_free};
};

Result<void> run_argon2id(std::string password, std::string salt, std::string& key) {
  argon2_context context{};
  context.out = output_of(key);
  context.outlen = kKeyBytes;
  context.pwd = output_of(password);
  context.pwdlen = static_cast<std::uint32_t>(password.size());
  context.salt = output_of(salt);
  context.saltlen = static_cast<std::uint32_t>(salt.size());
  context.t_cost = 1;
  context.m_cost = 64 * 1024;  // KiB
  context.lanes = 4;
  context.threads = 1;
  context.version = ARGON2_VERSION_13;
  context.flags = ARGON2_FLAG_CLEAR_PASSWORD;
  const int status = argon2id_ctx(&context);
  if (status == ARGON2_OK) return {};
  return make_error(ErrorCode::Unavailable,
                    std::string{"failed to derive a key: "} + argon2_error_message(status));
}

}  // namespace

Result<KeyParameters> read_key_parameters(std::string_view body) {
  if (body.size() < kHeaderBytes + kTagBytes) return damaged_body();
  const CipherSuite suite{static_cast<std::uint8_t>(body[kSaltBytes])};
  if (suite > CipherSuite::pbkdf2_aes) return damaged_body();
  return KeyParameters{std::string{body.substr(0, kSaltBytes)}, suite};
}

Result<KeyParameters> generate_key_parameters() {
  PREDA_TRY(std::string salt, generate_bytes(kSaltBytes));
  return KeyParameters{std::move(salt), CipherSuite::argon2id_aes};
}

Result<BodyKey> derive_key(const crypto::Secret& password, const KeyParameters& parameters) {
  const std::string_view text = password.reveal();
  const std::string& salt = parameters.salt;
  std::string key(kKeyBytes, '\0');
  if (parameters.suite != CipherSuite::pbkdf2_aes) {
    PREDA_CHECK(run_argon2id(std::string{text}, salt, key));
  } else if (PKCS5_PBKDF2_HMAC(text.data(), length_of(text), input_of(salt), length_of(salt),
                               kPbkdf2Rounds, EVP_sha256(), kKeyBytes, output_of(key)) != 1) {
    return crypto::openssl_error("failed to derive a key");
  }
  return BodyKey{parameters, crypto::Secret{std::move(key)}};
}

Result<std::string> decrypt_body(const BodyKey& key, std::string_view body) {
  PREDA_CHECK(read_key_parameters(body));
  FragmentCipher cipher{key, body.substr(kSaltBytes + 1, kNonceBytes)};
  PREDA_CHECK(cipher.start());
  body.remove_prefix(kHeaderBytes);
  std::string plaintext;
  while (!body.empty()) {
    const std::string_view fragment = body.substr(0, kFragmentBytes + kTagBytes);
    body.remove_prefix(fragment.size());
    if (body.empty()) cipher.mark_last();
    PREDA_TRY(const std::string text, cipher.decrypt(fragment));
    plaintext += text;
  }
  return plaintext;
}

Result<std::string> encrypt_body(const BodyKey& key, std::string_view plaintext) {
  PREDA_TRY(const std::string nonce, generate_bytes(kNonceBytes));
  FragmentCipher cipher{key, nonce};
  PREDA_CHECK(cipher.start());
  std::string body = key.parameters.salt + static_cast<char>(key.parameters.suite) + nonce;
  do {
    const std::string_view text = plaintext.substr(0, kFragmentBytes);
    plaintext.remove_prefix(text.size());
    if (plaintext.empty()) cipher.mark_last();
    PREDA_TRY(const std::string fragment, cipher.encrypt(text));
    body += fragment;
  } while (!plaintext.empty());
  return body;
}

}  // namespace predastore::minio_admin
