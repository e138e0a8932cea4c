#include "kms/vault_provider.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "kms/key_service.h"
#include "telemetry/log.h"

namespace predastore::kms {
namespace {

constexpr Duration kVaultCheckInterval = 15s;
constexpr Duration kVaultRefreshIntervalMax = 5min;

struct TransitVersion {
  std::string name;
  std::uint32_t version = 0;
};

TransitVersion transit_version_of(std::string_view reference) {
  TransitVersion parsed{std::string{reference.substr(0, reference.find(':'))}};
  reference.remove_prefix(std::min(reference.size(), parsed.name.size() + 1));
  std::from_chars(reference.data(), reference.data() + reference.size(), parsed.version);
  return parsed;
}

std::string default_transit_name(const MasterKey& key, const VaultOptions& options) {
  if (!key.versions.empty() && key.current().provider == kVaultProvider)
    return transit_version_of(key.current().reference).name;
  return key.name == kDefaultKeyName ? options.key : key.name;
}

// Zero if no version of `key` uses this transit key.
std::uint32_t last_used_version(const MasterKey& key, std::string_view transit_name) {
  std::uint32_t last = 0;
  for (const KeyVersion& version : key.versions) {
    const TransitVersion used = transit_version_of(version.reference);
    if (version.provider == kVaultProvider && used.name == transit_name)
      last = std::max(last, used.version);
  }
  return last;
}

// The admin API would report Unauthorized as a fault of the operator's certificate.
Error rejected_by_vault(const Error& error, std::string_view advice) {
  if (error.code == ErrorCode::Unavailable) return error;
  return make_error(ErrorCode::Conflict, fmt::format("{}. {}", error.detail, advice));
}

}  // namespace

VaultProvider::VaultProvider(Environment env, VaultOptions options)
    : PeriodicTask(env.clock,
                   {.name = "vault", .interval = kVaultCheckInterval, .runs_at_start = true}),
      node_clock_(env.clock),
      client_(env, std::move(options)) {}

CachePolicy VaultProvider::cache_policy() const {
  const Duration lifetime = std::chrono::seconds{client_.options().cache_seconds};
  return {.refresh_after = std::min(lifetime / 4, kVaultRefreshIntervalMax),
          .expire_after = lifetime};
}

std::string VaultProvider::warning() const {
  if (!token_warning_.empty() || !ignores_associated_data_.value_or(false)) return token_warning_;
  return "its Vault ignores associated data, which binds a key to its bucket. Upgrade to Vault "
         "1.13 or later, and run `predastore kms rotate`";
}

// Vault may already have a newer version, because it can rotate keys on its own schedule.
Task<Result<std::string>> VaultProvider::create_version(MasterKey key, std::string external_name,
                                                        Instant deadline) {
  if (external_name.empty()) external_name = default_transit_name(key, client_.options());
  if (!is_vault_name(external_name))
    co_return make_error(
        ErrorCode::InvalidArgument,
        fmt::format("the name of a transit key {}; specify one with --vault-key", kVaultNameRule));
  const std::string transit_path =
      fmt::format("{}/keys/{}", client_.options().mount, external_name);
  PREDA_CO_TRY(TransitKey transit, co_await fetch_usable_key(external_name, deadline));
  if (transit.latest_version == last_used_version(key, external_name)) {
    const Result<void> rotated = co_await client_.rotate_key(external_name, deadline);
    if (!rotated)
      co_return rejected_by_vault(
          rotated.error(), fmt::format("Run `vault write -f {}/rotate` first", transit_path));
    PREDA_CO_TRY(transit, co_await fetch_usable_key(external_name, deadline));
  }

  PREDA_CO_CHECK(co_await probe(external_name, transit.latest_version, deadline));
  co_return fmt::format("{}:{}", external_name, transit.latest_version);
}

// A token that can encrypt but not decrypt would accept objects that cannot be read.
Task<Result<void>> VaultProvider::probe(std::string transit_name, std::uint32_t version,
                                        Instant deadline) {
  const crypto::Secret text{"predastore"};
  const std::string context = "probe";
  const std::string wrong_context = "another probe";
  const char* const advice = "The token's policy must allow encrypt and decrypt with this key";
  const auto ciphertext = co_await client_.encrypt(transit_name, version, text, context, deadline);
  if (!ciphertext) co_return rejected_by_vault(ciphertext.error(), advice);
  const auto plaintext = co_await client_.decrypt(transit_name, *ciphertext, context, deadline);
  if (!plaintext) co_return rejected_by_vault(plaintext.error(), advice);
  const auto forged = co_await client_.decrypt(transit_name, *ciphertext, wrong_context, deadline);
  if (forged)
    co_return make_error(ErrorCode::Conflict,
                         "Vault ignores associated data, which binds a key to its bucket. Upgrade "
                         "to Vault 1.13 or later");
  if (forged.error().code != ErrorCode::InvalidArgument)
    co_return rejected_by_vault(forged.error(), advice);
  co_return Result<void>{};
}

Task<Result<std::string>> VaultProvider::wrap(KeyVersion version, crypto::Secret bucket_key,
                                              std::string context, Instant deadline) {
  auto wrapped =
      co_await encrypt(version.reference, std::move(bucket_key), std::move(context), deadline);
  if (!wrapped) co_return record_failure(wrapped.error());
  record_success();
  co_return wrapped;
}

// Vault answers 400 for a deleted key, a disabled version and a failed authentication alike. The
// first two can be undone in Vault, so none is reported as corruption.
Task<Result<crypto::Secret>> VaultProvider::unwrap(KeyVersion version, std::string wrapped,
                                                   std::string context, Instant deadline) {
  auto plaintext =
      co_await decrypt(version.reference, std::move(wrapped), std::move(context), deadline);
  // VersionCheck reports a lasting failure, so the next valid token check may clear this one.
  if (!plaintext)
    co_return record_failure(make_error(ErrorCode::Unavailable, plaintext.error().detail));
  record_success();
  co_return plaintext;
}

Task<Result<void>> VaultProvider::verify(KeyVersion version, std::string wrapped,
                                         std::string context, Instant deadline) {
  const auto plaintext = co_await decrypt(version.reference, wrapped, std::move(context), deadline);
  if (!plaintext) {
    // A rejected token or an outage must not look like a lost key until the next periodic check.
    if (plaintext.error().code != ErrorCode::InvalidArgument) (void)co_await run_once();
    co_return plaintext.error();
  }
  // Vault logs each rejected request, so the test ends with its first success.
  if (!ignores_associated_data_.value_or(true)) co_return Result<void>{};
  const std::string name = transit_version_of(version.reference).name;
  const std::string wrong_context = "probe";
  const auto forged = co_await client_.decrypt(name, std::move(wrapped), wrong_context, deadline);
  if (forged || forged.error().code == ErrorCode::InvalidArgument)
    ignores_associated_data_ = forged.has_value();
  co_return Result<void>{};
}

// Earlier releases accepted a Vault before 1.13, whose ciphertexts have no associated data. Any
// other ciphertext fails to authenticate without it.
Task<Result<crypto::Secret>> VaultProvider::decrypt(std::string reference, std::string wrapped,
                                                    std::string context, Instant deadline) {
  const std::string name = transit_version_of(reference).name;
  auto plaintext = co_await client_.decrypt(name, wrapped, std::move(context), deadline);
  if (plaintext || plaintext.error().code != ErrorCode::InvalidArgument) co_return plaintext;
  const std::string no_context;
  co_return co_await client_.decrypt(name, std::move(wrapped), no_context, deadline);
}

// A valid token does not prove that a key can encrypt again.
Task<Result<void>> VaultProvider::run_once() {
  const Instant deadline = node_clock_.now() + kVaultCheckInterval;
  auto remaining = co_await client_.keep_token_alive(deadline);
  token_warning_.clear();
  access_error_ = remaining ? "" : remaining.error().detail;
  if (!remaining) {
    remaining.error().code = ErrorCode::Unavailable;
    (void)record_failure(remaining.error());
    co_return remaining.error();
  }
  if (*remaining) {
    token_warning_ = fmt::format(
        "its Vault token expires within {} h and cannot be renewed. Replace {} with a periodic "
        "token",
        std::chrono::ceil<std::chrono::hours>(**remaining).count(), client_.options().token_file);
  }
  if (failure_ && failure_->code == ErrorCode::Unavailable) record_success();
  co_return Result<void>{};
}

Task<Result<TransitKey>> VaultProvider::fetch_usable_key(std::string transit_name,
                                                         Instant deadline) {
  const std::string path = fmt::format("{}/keys/{}", client_.options().mount, transit_name);
  auto key = co_await client_.fetch_key(transit_name, deadline);
  if (!key && key.error().code == ErrorCode::NotFound)
    co_return rejected_by_vault(key.error(),
                                fmt::format("Create the key with `vault write -f {}`", path));
  if (!key)
    co_return rejected_by_vault(
        key.error(), fmt::format("The token must be valid, and allowed to read {}", path));
  // Other types ignore the associated data, which binds a bucket key to its bucket.
  if ((key->type != "aes256-gcm96" && key->type != "chacha20-poly1305") || key->derived)
    co_return make_error(ErrorCode::Conflict,
                         fmt::format("Vault key {} must have the type aes256-gcm96 or "
                                     "chacha20-poly1305, without key derivation",
                                     path));
  co_return key;
}

Task<Result<std::string>> VaultProvider::encrypt(std::string reference, crypto::Secret bucket_key,
                                                 std::string context, Instant deadline) {
  const TransitVersion transit = transit_version_of(reference);
  PREDA_CO_CHECK(co_await fetch_usable_key(transit.name, deadline));
  co_return co_await client_.encrypt(transit.name, transit.version, std::move(bucket_key),
                                     std::move(context), deadline);
}

Error VaultProvider::record_failure(Error error) {
  if (!failure_) telemetry::log_error("failed to use Vault", {{"error", error.detail}});
  failure_ = std::move(error);
  return make_error(ErrorCode::Unavailable,
                    "Vault is unreachable or rejected the request; see `predastore kms status`");
}

void VaultProvider::record_success() {
  if (failure_) telemetry::log_info("regained access to Vault");
  failure_.reset();
  access_error_.clear();
}

}  // namespace predastore::kms
