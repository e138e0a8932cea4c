#include <cstddef>
#include <cstdint>

#include "crypto/drive_key.h"
#include "kms/recovery/kit.h"

// The input is a secret, and the body of a kit and of a drive key.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  static const auto key = crypto::RecoveryKey::parse(
                              "psr1-07000000-00010203-04050607-08090a0b-0c0d0e0f-10111213-14151617-"
                              "18191a1b-1c1d1e1f-3a3b89e7")
                              .value();
  const std::string text{std::string_view{reinterpret_cast<const char*>(data), size}};
  (void)crypto::RecoveryKey::parse(text);
  const std::string drive_key = crypto::with_checksum("predastore-drive-key 1", text);
  (void)crypto::open_drive_key(crypto::decode_drive_key(drive_key), {key});
  if (const auto kit = kms::decode_kit(crypto::with_checksum("predastore-recovery-kit 1", text))) {
    (void)kms::open_kit(*kit, key);
    PREDA_ASSERT(kms::decode_kit(kms::encode_kit(*kit)).has_value());
  }
  return 0;
}
