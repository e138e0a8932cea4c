#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "outbound/url.h"

namespace predastore::kms {

// How a node reaches Vault's transit secrets engine. Without an address, Vault is not used.
struct VaultOptions {
  std::string address{};
  std::string mount = "transit";
  std::string key = "predastore";  // the transit key of the default master key
  std::string vault_namespace{};
  std::string token_file{};  // read for each request, so that Vault Agent can replace the token
  std::string ca_file{};     // empty: the CAs of the system
  std::uint32_t timeout_seconds = 5;
  std::uint32_t cache_seconds = 3600;  // how long bucket keys stay usable during an outage
};
inline constexpr std::uint32_t kVaultCacheSecondsMax = 30 * 86'400;

// Accepts https://HOST[:PORT]. Plain HTTP would expose the token and the bucket keys, so it is
// accepted for loopback only. InvalidArgument.
Result<outbound::Url> parse_vault_address(std::string_view address);

// Names become part of a URL or a header. A path is a mount or a namespace, such as team/transit.
bool is_vault_name(std::string_view text);
bool is_vault_path(std::string_view text);
inline constexpr std::string_view kVaultNameRule =
    "must have up to 128 letters, digits, dots, hyphens and underscores";
inline constexpr std::string_view kVaultPathRule =
    "must be a path such as team/transit, without a slash at either end";

}  // namespace predastore::kms
