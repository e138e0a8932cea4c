#include <cstddef>
#include <cstdint>

#include "minio_admin/encrypted_body.h"

// The input as a body, and as a plaintext. The key is fixed, because Argon2id is too slow.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  using namespace predastore::minio_admin;
  const std::string_view input{reinterpret_cast<const char*>(data), size};
  BodyKey key{{std::string(32, 's')}, crypto::Secret{std::string(32, 'k')}};
  if (const auto parameters = read_key_parameters(input)) key.parameters = *parameters;
  PREDA_ASSERT(!decrypt_body(key, input));
  std::string body = encrypt_body(key, input).value();
  PREDA_ASSERT(decrypt_body(key, body).value() == input);
  body.pop_back();
  PREDA_ASSERT(!decrypt_body(key, body));
  return 0;
}
