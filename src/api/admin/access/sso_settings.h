#pragma once

#include <optional>

#include "access/identity/transaction.h"
#include "access/rules/sign_on.h"
#include "admin/api/sso.h"

namespace predastore::admin {

// For the first account. Does not contact the provider, and changes no record that already matches.
Result<void> put_sso(access::Transaction& transaction, const api::SsoSettings& settings);
// The same, with the operator's answers about people.
Result<access::PeopleChange> change_sso(access::Transaction& transaction,
                                        const api::SetSso& request);
// Without the secret. Nullopt if single sign-on is off.
std::optional<api::SsoSettings> get_sso(const access::AccessState& state);
// Nullopt unless single sign-on has created the user.
std::optional<api::Person> describe_person(const access::AccessState& state,
                                           const access::Entity& user);

}  // namespace predastore::admin
