#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "crypto/secret.h"

// The encrypted bodies of MinIO's admin API. The password is the caller's secret key.
//
//   body     = salt[32] suite[1] nonce[8] fragment+
//   fragment = ciphertext[16384, or fewer in the last one] tag[16]
//
// Fragment n, from 1, has the nonce `nonce n`, with n as a little-endian u32. Its associated data
// is 0x80 for the last fragment and otherwise 0, and then the tag of an empty message with n = 0.
namespace predastore::minio_admin {

enum class CipherSuite : std::uint8_t { argon2id_aes = 0, argon2id_chacha = 1, pbkdf2_aes = 2 };

struct KeyParameters {
  std::string salt{};
  CipherSuite suite = CipherSuite::argon2id_aes;
};

struct BodyKey {
  KeyParameters parameters{};
  crypto::Secret key{};
};

// InvalidArgument unless `body` has the length and the suite of an encrypted body.
Result<KeyParameters> read_key_parameters(std::string_view body);
// For a response, with the only suite that all clients read.
Result<KeyParameters> generate_key_parameters();
// Argon2id takes 64 MiB and about 0.1 s, so requests use a KeyDeriver.
Result<BodyKey> derive_key(const crypto::Secret& password, const KeyParameters& parameters);

// InvalidArgument if the body is damaged or has another key.
Result<std::string> decrypt_body(const BodyKey& key, std::string_view body);
// The nonce is random, so a key can encrypt several bodies.
Result<std::string> encrypt_body(const BodyKey& key, std::string_view plaintext);

}  // namespace predastore::minio_admin
