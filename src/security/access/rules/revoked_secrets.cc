#include "access/rules/revoked_secrets.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "access/rules/keys.h"
#include "crypto/secret.h"
#include "digest/hash.h"

namespace predastore::access {
namespace {

constexpr std::size_t kHashKeyBytes = records::kRevokedSecretBytes / 2;

std::string keyed_hash(std::string_view hash_key, DeclaredSecret declared) {
  return std::string{hash_key} + digest::hmac_sha256(hash_key, declared.secret);
}

bool has_revocation_record(const AccessState& state, DeclaredSecret declared) {
  const auto matches = [declared](const Record* record) {
    const pb::RevokedSecret& revoked = record->stored.revoked();
    if (revoked.key() != declared.key_id) return false;
    // The hash cannot be unsealed, so it may be that of any secret.
    if (revoked.secret().size() != records::kRevokedSecretBytes) return true;
    return has_hash_of(revoked, declared);
  };
  return std::ranges::any_of(
      state.list(fmt::format("{}{}/", records::kRevokedSecrets, declared.key_id)), matches);
}

const Record* find_key_with(const AccessState& state, DeclaredSecret declared) {
  const auto stored = get_key(state, declared.key_id);
  return stored && (*stored)->key().secret() == declared.secret ? *stored : nullptr;
}

// The key was valid with this secret, so an operator has undone its revocation.
void erase_revocations(Transaction& transaction, DeclaredSecret declared) {
  for (const Record* record :
       transaction.state().list(fmt::format("{}{}/", records::kRevokedSecrets, declared.key_id))) {
    const pb::RevokedSecret& revoked = record->stored.revoked();
    if (revoked.key() == declared.key_id && !record->is_mirrored() &&
        has_hash_of(revoked, declared))
      transaction.erase(*record);
  }
}

}  // namespace

bool has_hash_of(const pb::RevokedSecret& revoked, DeclaredSecret declared) {
  const std::string& hash = revoked.secret();
  return digest::constant_time_equal(hash, keyed_hash(hash.substr(0, kHashKeyBytes), declared));
}

bool is_secret_revoked(const AccessState& state, DeclaredSecret declared) {
  const Record* stored = find_key_with(state, declared);
  if (stored != nullptr && stored->key().is_enabled()) return false;
  // Key ids are public, so another id does not make a leaked secret safe.
  const auto matches = [declared](const Record* record) {
    return has_hash_of(record->stored.revoked(), declared);
  };
  return has_revocation_record(state, declared) ||
         std::ranges::any_of(state.list(records::kRevokedSecrets), matches);
}

bool is_root_secret_revoked(const AccessState& state, DeclaredSecret declared) {
  const Record* stored = find_key_with(state, declared);
  if (stored != nullptr && !stored->is_mirrored()) return !stored->key().is_enabled();
  return is_secret_revoked(state, declared);
}

bool was_key_revoked(const AccessState& state, std::string_view key_id) {
  // An imported id can contain a slash.
  return std::ranges::any_of(
      state.list(fmt::format("{}{}/", records::kRevokedSecrets, key_id)),
      [key_id](const Record* record) { return record->stored.revoked().key() == key_id; });
}

Result<void> revoke_secret(Transaction& transaction, const pb::AccessKey& key) {
  const DeclaredSecret declared{key.id(), key.secret()};
  if ((key.has_origin() && !key.origin().is_declared()) ||
      has_revocation_record(transaction.state(), declared))
    return {};
  PREDA_TRY(const crypto::Secret hash_key, crypto::random_secret_text(kHashKeyBytes));
  pb::AccessRecord stored;
  pb::RevokedSecret& revoked = *stored.mutable_revoked();
  revoked.set_key(key.id());
  revoked.set_id(transaction.generator().next_u64());
  revoked.set_secret(keyed_hash(hash_key.reveal(), declared));
  PREDA_CHECK(transaction.put(std::move(stored)));
  return {};
}

Result<void> record_revoked_secrets(Transaction& transaction) {
  for (const Transaction::Change& change : transaction.changes()) {
    if (change.before == nullptr || !change.before->stored.has_key()) continue;
    const pb::AccessKey& key = change.before->key();
    const Record* kept = find_key_with(transaction.state(), {key.id(), key.secret()});
    if (kept != nullptr && kept->key().is_enabled()) continue;
    if (!transaction.is_declaration()) {
      PREDA_CHECK(revoke_secret(transaction, key));
    } else if (key.is_enabled() && !change.before->is_mirrored()) {
      erase_revocations(transaction, {key.id(), key.secret()});
    }
  }
  return {};
}

}  // namespace predastore::access
