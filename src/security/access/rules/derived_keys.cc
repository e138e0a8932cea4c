#include "access/rules/derived_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "access/identity/credentials.h"
#include "access/rules/keys.h"
#include "access/rules/lists.h"

namespace predastore::access {
namespace {

// Another account can reuse the id of a removed key.
std::string source_name(const Record& record) {
  if (record.stored.has_entity()) return record.entity().id();
  return fmt::format("{} {}", record.key().id(), record.key().created_ms());
}

const Record* find_source(const AccessState& state, const std::string& name) {
  const auto key = get_key(state, name.substr(0, name.rfind(' ')));
  return key && source_name(**key) == name ? *key : state.find_by_id(name);
}

bool outlives_its_session(const Transaction& transaction, const pb::AccessKey& key) {
  return key.origin().has_session() && key.is_enabled() &&
         !has_expired(key.expires_ms(), transaction.now_ms()) &&
         !is_chain_valid(transaction.state(), key.origin().session(), transaction.now_ms());
}

Result<void> store_as_disabled(Transaction& transaction, const Record& record) {
  pb::AccessRecord stored = record.stored;
  stored.mutable_key()->set_is_enabled(false);
  stored.mutable_key()->clear_is_disabled_with_user();
  PREDA_CHECK(transaction.put(std::move(stored)));
  return {};
}

}  // namespace

// The sources are copied, so that removing a key in between hides nothing. Removed sources are
// dropped, so that the list does not grow when each key creates its successor.
pb::KeyOrigin origin_of(const AccessState& state, const Identity& caller) {
  pb::KeyOrigin origin;
  origin.set_creator(caller.arn);
  const auto add = [&](const std::string& name) {
    if (find_source(state, name) != nullptr) add_unique(*origin.mutable_sources(), name);
  };
  const pb::SessionToken chain = chain_of(caller);
  if (const auto own = get_key(state, chain.key())) {
    const pb::KeyOrigin& inherited = (*own)->key().origin();
    if (inherited.has_session()) *origin.mutable_session() = inherited.session();
    for (const std::string& name : inherited.sources()) add(name);
    add((*own)->key().user());
    add(source_name(**own));
  }
  add(chain.provider());
  add(chain.user());
  for (const pb::RoleSession& each : chain.earlier_roles()) add(each.role());
  return origin;
}

Result<void> act_as(Transaction& transaction, const Identity* caller) {
  if (caller == nullptr) return {};
  if (caller->session != nullptr &&
      !is_chain_valid(transaction.state(), chain_of(*caller), transaction.now_ms()))
    return make_error(ErrorCode::Unauthorized, "the credentials were revoked");
  transaction.set_key_origin(origin_of(transaction.state(), *caller));
  return {};
}

std::vector<std::string> source_ids_of(const AccessState& state, const pb::AccessKey& key) {
  std::vector<std::string> ids;
  for (const std::string& name : key.origin().sources()) {
    const std::size_t space = name.rfind(' ');
    if (space == std::string::npos || find_source(state, name) != nullptr)
      ids.push_back(name.substr(0, space));
  }
  return ids;
}

Result<std::vector<std::string>> disable_derived_keys(Transaction& transaction,
                                                      const Record& source) {
  const std::string name = source_name(source);
  std::vector<std::string> ids;
  for (const Record* record : transaction.state().list(records::kKeys)) {
    if (!contains(record->key().origin().sources(), name)) continue;
    if (record->key().is_enabled()) ids.push_back(record->key().id());
    PREDA_CHECK(store_as_disabled(transaction, *record));
  }
  return ids;
}

Result<void> disable_keys_of_ended_sessions(Transaction& transaction) {
  const std::vector<Transaction::Change> changes = transaction.changes();
  // Otherwise the standby may be following its source, and cannot change the copied keys.
  bool changes_copies = false;
  for (const Transaction::Change& change : changes) {
    changes_copies |= change.before != nullptr && change.before->is_mirrored() &&
                      (change.after == nullptr || change.after->is_mirrored());
    const bool follows_user =
        change.before != nullptr && change.before->key().is_disabled_with_user();
    if (change.after != nullptr && !follows_user && !transaction.is_declaration() &&
        outlives_its_session(transaction, change.after->key()))
      return make_error(ErrorCode::InvalidArgument,
                        "cannot enable access key " + change.after->key().id() +
                            ": the session that created it has ended. Create a new key");
  }
  // A disabled key can end further sessions.
  for (bool has_changed = !changes.empty(); std::exchange(has_changed, false);) {
    for (const Record* record : transaction.state().list(records::kKeys)) {
      if (record->is_mirrored() && !changes_copies) continue;
      if (!outlives_its_session(transaction, record->key())) continue;
      PREDA_CHECK(store_as_disabled(transaction, *record));
      has_changed = true;
    }
  }
  return {};
}

}  // namespace predastore::access
