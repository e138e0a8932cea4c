#include "crypto/key_wrap.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <memory>

#include "crypto/x509.h"

namespace predastore::crypto {
namespace {

enum class WrapDirection : int { unwrap = 0, wrap = 1 };

const unsigned char* wrap_input(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

// Writes `output_bytes` to `output`, which must also have room for as many bytes as `input`.
bool run_key_wrap(WrapDirection direction, const Secret& wrapping_key, std::string_view input,
                  std::string& output, std::size_t output_bytes) {
  // Fetched once: an implicit fetch takes a lock and costs more than the wrap.
  static const EVP_CIPHER* const cipher = EVP_CIPHER_fetch(nullptr, "AES-256-WRAP", nullptr);
  const std::unique_ptr<EVP_CIPHER_CTX, Deleter<EVP_CIPHER_CTX_free>> context{EVP_CIPHER_CTX_new()};
  int size = 0;
  const bool is_done =
      cipher != nullptr && context &&
      EVP_CipherInit_ex2(context.get(), cipher, wrap_input(wrapping_key.reveal()), nullptr,
                         static_cast<int>(direction), nullptr) == 1 &&
      EVP_CipherUpdate(context.get(), reinterpret_cast<unsigned char*>(output.data()), &size,
                       wrap_input(input), static_cast<int>(input.size())) == 1 &&
      size == static_cast<int>(output_bytes);
  output.resize(output_bytes);
  return is_done;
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
