#pragma once

#include <string>

#include "access/rules/entities.h"
#include "admin/api/access.h"

namespace predastore::admin {

// By name. The account's own policies take precedence over those that AWS defines.
Result<const access::Record*> get_named_entity(const access::AccessState& state,
                                               access::Entity::Kind kind,
                                               const std::string& account, const std::string& name);

// Applies the admin API's requests to the identities of one account, without I/O. The put
// functions create or update, and change no record if it already matches. Errors: access/rules.
class AccountEditor {
 public:
  using Kind = access::Entity::Kind;

  AccountEditor(access::Transaction& transaction, std::string account_id)
      : transaction_(transaction), account_(std::move(account_id)) {}

  const access::AccessState& state() const { return transaction_.state(); }
  Result<const access::Record*> get(Kind kind, const std::string& name) const {
    return get_named_entity(state(), kind, account_, name);
  }

  Result<void> put_policy(const std::string& name, const std::string& document);
  // A user or a group.
  Result<void> put_principal(Kind kind, const std::string& name, const api::UserSettings& settings);
  // Conflict if the key exists with another owner.
  Result<const access::Record*> put_key(const std::string& id, const api::ImportKey& settings);

  // Adds or removes the reference from a holder to `target`, a group or a managed policy.
  Result<void> set_link(Kind kind, const std::string& holder, const access::Record& target,
                        bool is_linked);
  Result<void> revoke_sessions(const std::string& role);
  // Also removes the entity's keys, inline policies and versions. Conflict while others use it.
  Result<void> remove(Kind kind, const std::string& name);

 private:
  access::Entity stored_or_new(Kind kind, const std::string& name) const;
  Result<void> save(access::Entity entity);
  Result<access::Strings> ids_of(Kind kind, const std::vector<std::string>& names) const;

  access::Transaction& transaction_;
  std::string account_;
};

}  // namespace predastore::admin
