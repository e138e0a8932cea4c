#include "crypto/key_wrap.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/modes.h>
#include <openssl/rand.h>

#include <memory>

#include "crypto/x509.h"

namespace predastore::crypto {
namespace {

enum class WrapDirection : int { unwrap = 0, wrap = 1 };

const unsigned char* wrap_input(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

struct WrapBlockCipher {
  EVP_CIPHER_CTX* context;
  mutable bool has_failed = false;
};

void run_wrap_block(const unsigned char* in, unsigned char* out, const void* state) {
  const auto* cipher = static_cast<const WrapBlockCipher*>(state);
  if (EVP_Cipher(cipher->context, out, in, 16) <= 0) cipher->has_failed = true;
}

// Writes `output_bytes` to `output`, which must also have room for as many bytes as `input`.
// The AES-256-WRAP cipher of OpenSSL 3.0 does not use the AES instructions of the CPU, so its key
// wrap routines run over AES-256-ECB, which does.
bool run_key_wrap(WrapDirection direction, const Secret& wrapping_key, std::string_view input,
                  std::string& output, std::size_t output_bytes) {
  // Fetched once: an implicit fetch takes a lock and costs more than the wrap.
  static const EVP_CIPHER* const cipher = EVP_CIPHER_fetch(nullptr, "AES-256-ECB", nullptr);
  const std::unique_ptr<EVP_CIPHER_CTX, Deleter<EVP_CIPHER_CTX_free>> context{EVP_CIPHER_CTX_new()};
  if (cipher == nullptr || !context ||
      EVP_CipherInit_ex2(context.get(), cipher, wrap_input(wrapping_key.reveal()), nullptr,
                         static_cast<int>(direction), nullptr) != 1)
    return false;
  WrapBlockCipher blocks{context.get()};
  const auto run = direction == WrapDirection::wrap ? CRYPTO_128_wrap : CRYPTO_128_unwrap;
  const std::size_t size = run(&blocks, nullptr, reinterpret_cast<unsigned char*>(output.data()),
                               wrap_input(input), input.size(), run_wrap_block);
  output.resize(output_bytes);
  return size == output_bytes && !blocks.has_failed;
}

Result<void> check_wrap_size(const Secret& key) {
  if (key.reveal().size() == kKeyBytes) return {};
  return make_error(ErrorCode::InvalidArgument, "an encryption key must have 32 bytes");
}

}  // namespace

Result<Secret> random_key() {
  std::string key(kKeyBytes, '\0');
  if (RAND_priv_bytes(reinterpret_cast<unsigned char*>(key.data()), kKeyBytes) != 1)
    return openssl_error("failed to generate a key");
  return Secret{std::move(key)};
}

Result<std::string> wrap_key(const Secret& wrapping_key, const Secret& key) {
  PREDA_CHECK(check_wrap_size(wrapping_key));
  PREDA_CHECK(check_wrap_size(key));
  std::string wrapped(kWrappedKeyBytes, '\0');
  if (!run_key_wrap(WrapDirection::wrap, wrapping_key, key.reveal(), wrapped, kWrappedKeyBytes))
    return openssl_error("failed to wrap a key");
  return wrapped;
}

Result<Secret> unwrap_key(const Secret& wrapping_key, std::string_view wrapped) {
  PREDA_CHECK(check_wrap_size(wrapping_key));
  std::string key(kWrappedKeyBytes, '\0');
  if (wrapped.size() == kWrappedKeyBytes &&
      run_key_wrap(WrapDirection::unwrap, wrapping_key, wrapped, key, kKeyBytes))
    return Secret{std::move(key)};
  ERR_clear_error();  // TLS on this thread would take the queued error for its own
  return make_error(ErrorCode::Corruption, "failed to unwrap a key: wrong key or modified data");
}

}  // namespace predastore::crypto
