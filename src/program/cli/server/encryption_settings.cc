#include "cli/server/encryption_settings.h"

#include <fmt/format.h>

#include <utility>

#include "base/parse.h"

namespace predastore::cli {
namespace {

Result<std::string> load_vault_path(Variables& variables, const char* name, std::string fallback) {
  PREDA_TRY(NamedValue value, variables.load({name}));
  if (value.text.empty()) return fallback;
  if (!kms::is_vault_path(value.text)) return value.invalid(kms::kVaultPathRule);
  return std::move(value.text);
}

Result<void> load_vault_settings(Variables& variables, node::StartupOptions& startup) {
  kms::VaultOptions vault;
  PREDA_TRY(const NamedValue address, variables.load({"PREDASTORE_VAULT_ADDRESS"}));
  PREDA_TRY(const NamedValue key, variables.load({"PREDASTORE_VAULT_KEY"}));
  PREDA_TRY(const NamedValue cache, variables.load({"PREDASTORE_VAULT_CACHE_SECONDS"}));
  PREDA_TRY(vault.mount, load_vault_path(variables, "PREDASTORE_VAULT_MOUNT", vault.mount));
  PREDA_TRY(vault.vault_namespace, load_vault_path(variables, "PREDASTORE_VAULT_NAMESPACE", {}));
  // These stay paths, because the files are read again for each request.
  vault.token_file = variables.get("PREDASTORE_VAULT_TOKEN_FILE");
  vault.ca_file = variables.get("PREDASTORE_VAULT_CA_FILE");
  if (address.text.empty()) {
    if (key.text.empty() && vault.token_file.empty()) return {};
    return address.invalid("must be set together with the other PREDASTORE_VAULT_ variables");
  }
  if (const auto endpoint = kms::parse_vault_address(address.text); !endpoint)
    return address.invalid(endpoint.error().detail);
  if (vault.token_file.empty())
    return address.invalid("PREDASTORE_VAULT_TOKEN_FILE must be set too");
  if (!key.text.empty() && !kms::is_vault_name(key.text)) return key.invalid(kms::kVaultNameRule);
  if (!cache.text.empty()) {
    const std::uint32_t seconds = parse_integer<std::uint32_t>(cache.text).value_or(0);
    if (seconds == 0 || seconds > kms::kVaultCacheSecondsMax)
      return cache.invalid(fmt::format("must be from 1 to {}", kms::kVaultCacheSecondsMax));
    vault.cache_seconds = seconds;
  }
  vault.address = address.text;
  if (!key.text.empty()) vault.key = key.text;
  startup.vault = std::move(vault);
  return {};
}

}  // namespace

Result<void> load_encryption_settings(Variables& variables, node::StartupOptions& startup) {
  PREDA_TRY(const NamedValue mode, variables.load({"PREDASTORE_ENCRYPTION"}));
  if (!mode.text.empty() && mode.text != "on" && mode.text != "off")
    return mode.invalid("must be on or off");
  if (!mode.text.empty()) startup.encrypts_by_default = mode.text == "on";
  return load_vault_settings(variables, startup);
}

}  // namespace predastore::cli
