#include <cstddef>
#include <cstdint>
#include <string_view>

#include "kms/vault_options.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  if (const auto endpoint = kms::parse_vault_address(text))
    PREDA_ASSERT(endpoint->is_https == text.starts_with("https://") && endpoint->server.port != 0);
  if (kms::is_vault_path(text))
    PREDA_ASSERT(text.find("/.") == text.npos && text.find_first_of("?#% \r\n") == text.npos);
  return 0;
}
