#include "minio_admin/encrypted_body.h"

#include <gtest/gtest.h>

#include "base/text.h"

namespace predastore::minio_admin {
namespace {

BodyKey fixed_key(CipherSuite suite) {
  return {{std::string(32, 's'), suite}, crypto::Secret{std::string(32, 'k')}};
}

TEST(EncryptedBody, decrypts_a_body_that_minio_accepts) {
  const std::string body =
      std::string(41, '\0') +
      *from_hex("c4378219520a78b85c66782cff5a15cc18ecb8fb12bdd8958cfe548a00c5dc023b07372e81ff4a8f");
  const auto key = derive_key(crypto::Secret{"root-secret-key"}, read_key_parameters(body).value());
  EXPECT_EQ(decrypt_body(key.value(), body).value(), R"({"secretKey":"12345678"})");
}

TEST(EncryptedBody, round_trips_at_fragment_boundaries) {
  for (const CipherSuite suite : {CipherSuite::argon2id_aes, CipherSuite::argon2id_chacha}) {
    const BodyKey key = fixed_key(suite);
    for (const std::size_t size : {0U, 1U, 16383U, 16384U, 16385U, 32768U}) {
      const std::string text(size, 'x');
      const std::string body = encrypt_body(key, text).value();
      EXPECT_EQ(decrypt_body(key, body).value(), text);
      EXPECT_NE(encrypt_body(key, text).value(), body);
    }
  }
}

TEST(EncryptedBody, rejects_missing_reordered_and_added_bytes) {
  constexpr std::size_t kHeader = 41;
  constexpr std::size_t kFragment = 16400;
  const BodyKey key = fixed_key(CipherSuite::argon2id_aes);
  const std::string body = encrypt_body(key, std::string(40'000, 'x')).value();
  const std::string swapped =
      body.substr(0, kHeader) + body.substr(kHeader + kFragment, kFragment) +
      body.substr(kHeader, kFragment) + body.substr(kHeader + 2 * kFragment);
  for (const std::string& damaged : {body.substr(0, kHeader), body.substr(0, kHeader + kFragment),
                                     body.substr(0, kHeader + kFragment + 5), swapped, body + "x"})
    EXPECT_EQ(decrypt_body(key, damaged).error().code, ErrorCode::InvalidArgument);
}

}  // namespace
}  // namespace predastore::minio_admin
