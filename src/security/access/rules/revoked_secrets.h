#pragma once

#include <string_view>

#include "access/identity/transaction.h"

// Keeps an apply file, the environment or an import from undoing a revocation.
namespace predastore::access {

struct DeclaredSecret {
  std::string_view key_id;
  std::string_view secret;
};

bool has_hash_of(const pb::RevokedSecret& revoked, DeclaredSecret declared);
// False while the key is enabled with this secret, as after `key enable` or `key import`.
bool is_secret_revoked(const AccessState& state, DeclaredSecret declared);
// Also true for a key that an earlier release has disabled without a record.
bool is_root_secret_revoked(const AccessState& state, DeclaredSecret declared);
// Whether any secret of this key was revoked, even if the key is valid now.
bool was_key_revoked(const AccessState& state, std::string_view key_id);

// Records the key's secret as revoked, unless the key is known not to be declared.
Result<void> revoke_secret(Transaction& transaction, const pb::AccessKey& key);
// Runs before every commit. Revokes the secrets that the transaction removes, replaces or disables.
// A declaration revokes none, and deletes the records of those that were valid again.
Result<void> record_revoked_secrets(Transaction& transaction);

}  // namespace predastore::access
