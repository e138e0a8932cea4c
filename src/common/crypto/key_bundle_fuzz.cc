#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/codec.h"
#include "crypto/key_files.h"
#include "digest/crc.h"

// The input is the body of a share file, and the end of an encrypted key file.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  const std::string text{std::string_view{reinterpret_cast<const char*>(data), size}};
  Encoder checksum;
  checksum.le(digest::crc32(as_bytes(text)));
  if (const auto bundle = crypto::decode_bundle("PKB1" + std::move(checksum).take() + text))
    crypto::BundleKeys{}.add(*bundle);

  const crypto::Secret key{std::string(32, 'k')};
  crypto::process_bundle_keys().add(key);
  const std::string stored = crypto::encrypt_key_file(text, crypto::bundle_key_id(key)).value();
  if (crypto::decrypt_key_file(stored).value() != text) __builtin_trap();
  (void)crypto::decrypt_key_file(stored.substr(0, size % 160) + text);
  return 0;
}
