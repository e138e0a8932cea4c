#include <cstddef>
#include <cstdint>

#include "base/assert.h"
#include "kms/keyring_file.h"

// A keyring that decodes keeps its keys when it is written and read again.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace kms = predastore::kms;
  const auto keyring = kms::decode_keyring({reinterpret_cast<const char*>(data), size});
  if (!keyring) return 0;
  const predastore::crypto::Secret text = kms::encode_keyring(*keyring);
  const auto again = kms::decode_keyring(text.reveal());
  PREDA_ASSERT(again && again->entries.size() == keyring->entries.size());
  PREDA_ASSERT(kms::encode_keyring(*again) == text);
  return 0;
}
