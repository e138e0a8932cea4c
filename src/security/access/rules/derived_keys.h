#pragma once

#include <string>
#include <vector>

#include "access/identity/identity.h"
#include "access/identity/transaction.h"

// A key is derived from every key, user, role and provider that led to its creation.
namespace predastore::access {

// For the keys that `caller` creates. If its own key ends with a session, so do they.
pb::KeyOrigin origin_of(const AccessState& state, const Identity& caller);
// Makes `caller`, unless it is null, the creator of the transaction's keys. Fails if its session
// has ended: a cached identity must not suffice to undo its own revocation.
Result<void> act_as(Transaction& transaction, const Identity* caller);
// The unique ids of the entities, and the ids of the existing keys, that `key` is derived from.
std::vector<std::string> source_ids_of(const AccessState& state, const pb::AccessKey& key);

// `source` is a key or an entity. Returns the ids of the keys that were enabled, in all accounts.
Result<std::vector<std::string>> disable_derived_keys(Transaction& transaction,
                                                      const Record& source);
// Disables the keys whose session has ended. Runs before every commit, so that requests and
// standbys only need a key's own state. Fails if the transaction has enabled such a key.
Result<void> disable_keys_of_ended_sessions(Transaction& transaction);

}  // namespace predastore::access
