#include <cstddef>
#include <cstdint>

#include "base/assert.h"
#include "kms/sealing/sealed_value.h"

// Any bytes can be read as a stored value, and survive sealing.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace kms = predastore::kms;
  if (size > 65'536) return 0;
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  const kms::KeyringEntry key{"", "id", predastore::crypto::Secret{std::string(32, 'k')}};
  const kms::Keyring keys{.entries = {key}};
  (void)kms::unseal_value(keys, "target/a", text);
  for (const char* name : {"standby/spec", "cluster/gateway"}) {
    const std::string sealed = kms::seal_value(key, name, text).value();
    PREDA_ASSERT(kms::unseal_value(keys, name, sealed).value() == text);
  }
  return 0;
}
