#include "crypto/recovery_secret.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/kdf.h>

#include <algorithm>
#include <cctype>
#include <cstring>

#include "base/text.h"
#include "crypto/aes_gcm.h"
#include "crypto/key_wrap.h"
#include "crypto/x509.h"
#include "digest/crc.h"

namespace predastore::crypto {
namespace {

constexpr std::string_view kSecretPrefix = "psr1";
constexpr std::size_t kGroupDigits = 8;
constexpr std::size_t kSecretGroups = 10;  // the cluster, 32 random bytes, and the checksum
constexpr std::size_t kAnySecretMinBytes = 32;

// HPKE in base mode (RFC 9180), which OpenSSL 3.0 offers only in parts: DHKEM(X25519, HKDF-SHA256),
// HKDF-SHA256 and AES-256-GCM.
constexpr std::string_view kKemSuite{"KEM\x00\x20", 5};
constexpr std::string_view kHpkeSuite{"HPKE\x00\x20\x00\x01\x00\x02", 10};

using KeyContextPtr = std::unique_ptr<EVP_PKEY_CTX, Deleter<EVP_PKEY_CTX_free>>;

const unsigned char* octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

Result<Secret> finish_derivation(EVP_PKEY_CTX* context, std::size_t size) {
  std::string bytes(size, '\0');
  if (EVP_PKEY_derive(context, reinterpret_cast<unsigned char*>(bytes.data()), &size) != 1)
    return openssl_error("failed to derive a key");
  return Secret{std::move(bytes)};
}

// `parameter` is the salt of an extraction, or the information of an expansion.
Result<Secret> hkdf_step(int mode, const Secret& key, std::string_view parameter,
                         std::size_t size) {
  const auto set = mode == EVP_KDF_HKDF_MODE_EXTRACT_ONLY ? EVP_PKEY_CTX_set1_hkdf_salt
                                                          : EVP_PKEY_CTX_add1_hkdf_info;
  const KeyContextPtr context{EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nullptr)};
  if (!context || EVP_PKEY_derive_init(context.get()) != 1 ||
      EVP_PKEY_CTX_set_hkdf_mode(context.get(), mode) != 1 ||
      EVP_PKEY_CTX_set_hkdf_md(context.get(), EVP_sha256()) != 1 ||
      EVP_PKEY_CTX_set1_hkdf_key(context.get(), octets(key.reveal()),
                                 static_cast<int>(key.reveal().size())) != 1 ||
      set(context.get(), octets(parameter), static_cast<int>(parameter.size())) != 1)
    return openssl_error("failed to derive a key");
  return finish_derivation(context.get(), size);
}

Result<Secret> labeled_extract(std::string_view suite, const char* label, std::string_view input,
                               const Secret& salt = Secret{std::string(kKeyBytes, '\0')}) {
  const Secret labeled{fmt::format("HPKE-v1{}{}{}", suite, label, input)};
  return hkdf_step(EVP_KDF_HKDF_MODE_EXTRACT_ONLY, labeled, salt.reveal(), kKeyBytes);
}

Result<Secret> labeled_expand(std::string_view suite, const char* label, const Secret& key,
                              std::string_view info, std::size_t size = kKeyBytes) {
  const std::string labeled =
      fmt::format("{}{}HPKE-v1{}{}{}", '\0', static_cast<char>(size), suite, label, info);
  return hkdf_step(EVP_KDF_HKDF_MODE_EXPAND_ONLY, key, labeled, size);
}

KeyPtr x25519_key(const Secret& key) {
  return KeyPtr{EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, octets(key.reveal()),
                                             key.reveal().size())};
}

Result<std::string> x25519_public_key(const Secret& private_key) {
  const KeyPtr key = x25519_key(private_key);
  std::size_t size = kKeyBytes;
  std::string bytes(size, '\0');
  auto* const out = reinterpret_cast<unsigned char*>(bytes.data());
  if (!key || EVP_PKEY_get_raw_public_key(key.get(), out, &size) != 1)
    return openssl_error("failed to compute a public key");
  return bytes;
}

// OpenSSL rejects the points of small order.
Result<Secret> x25519_agree(const Secret& private_key, std::string_view public_key) {
  const KeyPtr own = x25519_key(private_key);
  const KeyPtr other{
      EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, octets(public_key), public_key.size())};
  const KeyContextPtr context{own && other ? EVP_PKEY_CTX_new(own.get(), nullptr) : nullptr};
  if (context && EVP_PKEY_derive_init(context.get()) == 1 &&
      EVP_PKEY_derive_set_peer(context.get(), other.get()) == 1) {
    if (auto agreed = finish_derivation(context.get(), kKeyBytes)) return agreed;
  }
  ERR_clear_error();
  return make_error(ErrorCode::InvalidArgument, "invalid public key of a recovery secret");
}

struct HpkeCipher {
  AesGcm aes;
  AesGcm::Nonce nonce{};
};

// `public_keys` is the sender's ephemeral key, followed by the recipient's.
Result<HpkeCipher> hpke_cipher(const Secret& agreed, const std::string& public_keys,
                               std::string_view info) {
  PREDA_TRY(const Secret extracted, labeled_extract(kKemSuite, "eae_prk", agreed.reveal()));
  PREDA_TRY(const Secret shared,
            labeled_expand(kKemSuite, "shared_secret", extracted, public_keys));
  PREDA_TRY(const Secret id_hash, labeled_extract(kHpkeSuite, "psk_id_hash", ""));
  PREDA_TRY(const Secret info_hash, labeled_extract(kHpkeSuite, "info_hash", info));
  const std::string context = fmt::format("{}{}{}", '\0', id_hash.reveal(), info_hash.reveal());
  PREDA_TRY(const Secret secret, labeled_extract(kHpkeSuite, "secret", "", shared));
  PREDA_TRY(const Secret key, labeled_expand(kHpkeSuite, "key", secret, context));
  PREDA_TRY(AesGcm aes, AesGcm::make(key));
  HpkeCipher cipher{std::move(aes)};
  PREDA_TRY(const Secret nonce,
            labeled_expand(kHpkeSuite, "base_nonce", secret, context, cipher.nonce.size()));
  std::memcpy(cipher.nonce.data(), nonce.reveal().data(), cipher.nonce.size());
  return cipher;
}

// `digits` are those before the checksum.
Secret format_secret(std::string_view digits) {
  std::string text{kSecretPrefix};
  text.reserve(text.size() + (kSecretGroups * (kGroupDigits + 1)));
  for (std::size_t at = 0; at < digits.size(); at += kGroupDigits)
    text.append("-").append(digits.substr(at, kGroupDigits));
  text += fmt::format("-{:08x}", digest::crc32(as_bytes(digits)));
  return Secret{std::move(text)};
}

// Ignores case and separators. None if the text does not resemble a generated secret, and empty if
// it is mistyped.
std::optional<Secret> canonical_secret(std::string_view text) {
  std::string kept;
  kept.reserve(text.size());
  for (const char each : text) {
    const auto byte = static_cast<unsigned char>(each);
    if (each != '-' && std::isspace(byte) == 0) kept += static_cast<char>(std::tolower(byte));
  }
  const Secret compact{std::move(kept)};
  const std::string_view all = compact.reveal();
  const bool has_prefix = all.starts_with(kSecretPrefix);
  constexpr std::size_t kDigits = kSecretGroups * kGroupDigits;
  if (all.size() >= kDigits) {
    Secret canonical = format_secret(all.substr(all.size() - kDigits, kDigits - kGroupDigits));
    if (canonical.reveal().ends_with(all.substr(all.size() - kGroupDigits))) {
      if (has_prefix && all.size() == kSecretPrefix.size() + kDigits) return canonical;
      return Secret{};
    }
  }
  if (has_prefix && text.find_first_of("- ") != std::string_view::npos) return Secret{};
  return std::nullopt;
}

}  // namespace

Result<Secret> generate_recovery_secret(const ClusterId& cluster) {
  PREDA_TRY(const Secret key, random_key());
  const Secret digits{to_hex(cluster.span()).substr(0, kGroupDigits) +
                      to_hex(as_bytes(key.reveal()))};
  return format_secret(digits.reveal());
}

Result<std::string> wrap_for(const std::string& public_key, const Secret& text,
                             std::string_view context) {
  const std::string recipient = from_hex(public_key).value_or("");
  PREDA_TRY(const Secret ephemeral, random_key());
  PREDA_TRY(std::string sender, x25519_public_key(ephemeral));
  PREDA_TRY(const Secret agreed, x25519_agree(ephemeral, recipient));
  PREDA_TRY(HpkeCipher cipher, hpke_cipher(agreed, sender + recipient, context));
  std::string sealed(text.reveal().size() + AesGcm::kTagBytes, '\0');
  PREDA_CHECK(cipher.aes.encrypt(cipher.nonce, as_bytes(text.reveal()),
                                 std::as_writable_bytes(std::span{sealed})));
  return to_base64(as_bytes(sender.append(sealed)));
}

Result<RecoveryKey> RecoveryKey::parse(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  text = text.substr(0, text.find_last_not_of(kBlanks) + 1);
  RecoveryKey key;
  const std::optional<Secret> canonical = canonical_secret(text);
  if (canonical) {
    if (canonical->empty())
      return make_error(ErrorCode::InvalidArgument,
                        "the recovery secret is mistyped or incomplete: its checksum does not "
                        "match. Compare it with your saved copy");
    text = canonical->reveal();
    key.cluster_prefix_ = text.substr(kSecretPrefix.size() + 1, kGroupDigits);
  }
  const auto is_control = [](unsigned char byte) { return byte < ' '; };
  if (text.size() < kAnySecretMinBytes || std::ranges::any_of(text, is_control))
    return make_error(ErrorCode::InvalidArgument,
                      "this is not a recovery secret. Supply the line that starts with psr1-, or "
                      "with a peer list, the cluster secret");
  PREDA_TRY(const Secret extracted, labeled_extract(kKemSuite, "dkp_prk", text));
  PREDA_TRY(key.private_key_, labeled_expand(kKemSuite, "sk", extracted, ""));
  PREDA_TRY(const std::string bytes, x25519_public_key(key.private_key_));
  key.public_key_ = to_hex(as_bytes(bytes));
  return key;
}

bool RecoveryKey::is_for_other_cluster(const ClusterId& cluster) const {
  return !to_hex(cluster.span()).starts_with(cluster_prefix_);
}

Result<Secret> RecoveryKey::unwrap(const std::string& wrapped, std::string_view context) const {
  const auto damaged = [] { return make_error(ErrorCode::Corruption, "damaged wrapped key"); };
  const std::string bytes = from_base64(wrapped).value_or("");
  if (bytes.size() <= kKeyBytes + AesGcm::kTagBytes) return damaged();
  const std::string sender = bytes.substr(0, kKeyBytes);
  const Result<Secret> agreed = x25519_agree(private_key_, sender);
  if (!agreed) return damaged();
  PREDA_TRY(HpkeCipher cipher,
            hpke_cipher(*agreed, sender + from_hex(public_key_).value_or(""), context));
  std::string text(bytes.size() - kKeyBytes - AesGcm::kTagBytes, '\0');
  PREDA_CHECK(cipher.aes.decrypt(cipher.nonce, as_bytes(bytes).subspan(kKeyBytes),
                                 std::as_writable_bytes(std::span{text})));
  return Secret{std::move(text)};
}

}  // namespace predastore::crypto
