#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "access/identity/transaction.h"
#include "access/rules/people.h"

// Single sign-on. A person is a user of the first account that is bound to a provider's subject.
namespace predastore::access {

// The provider through which people sign in, or null.
const Record* find_sign_on(const AccessState& state);
pb::SignOn default_sign_on();
inline bool is_from_minio(const pb::SignOn& settings) {
  return !settings.minio_config_url().empty();
}

// The people whom a change of the issuer concerns: those of the provider or, while single sign-on
// is off, those who signed in last.
std::optional<ProviderPeople> find_present_people(const AccessState& state);

// Numbers of users.
struct PeopleChange {
  std::size_t kept = 0;      // bound to the new issuer
  std::size_t released = 0;  // left with the former one, and suspended
};
// Makes `url` the only provider of single sign-on. If people have signed in through another issuer,
// this fails without the operator's answer in `has_same_people`.
Result<PeopleChange> set_sign_on(Transaction& transaction, const std::string& url,
                                 pb::SignOn settings, std::optional<bool> has_same_people = {});
// Binds the users of a former provider, named by ProviderPeople::label(), to the current one. They
// stay suspended until they sign in.
Result<PeopleChange> adopt_people(Transaction& transaction, const std::string& former);
// Why no person of `provider` can sign in with a token of `issuer`. Empty if they can.
std::string explain_changed_issuer(const AccessState& state, const Entity& provider,
                                   const std::string& issuer);
// Suspends all people. The provider's record stays, because roles may trust it, and so that its
// people keep their users if it returns.
Result<void> remove_sign_on(Transaction& transaction);
// Edits an unsaved group; an empty value ends the mapping. People who are members through the
// previous value leave the group, because no later sign-in would remove them.
Result<void> set_sso_group(Transaction& transaction, Entity& group, const std::string& value);

// When the person's keys and sessions stop working. 0 if they are suspended.
std::int64_t access_end_ms(const AccessState& state, const pb::Person& person);
// False for a user that is not a person.
bool must_sign_in(const AccessState& state, const Entity& user, std::int64_t now_ms);

// With MinIO's variables: whether any claim value without a policy or group rejects a sign-in.
bool rejects_unknown_values(const AccessState& state, const Entity& provider);
// Likewise, the values that do so because an import has skipped their policies.
std::vector<std::string> find_rejected_values(const AccessState& state, const Entity& provider);

// The name that an import gives to an entity that cannot keep its name from MinIO.
std::string substitute_name(Entity::Kind kind, const std::string& name);

// What a provider has asserted.
struct PersonClaims {
  std::string provider_id{};
  std::string subject{};
  std::string name{};                 // for a new user
  std::vector<std::string> values{};  // of the configured claim
  std::int64_t issued_ms = 0;
  bool may_be_replayed = false;  // the token has no nonce of this cluster
  std::string issuer{};
  std::string objection{};  // unless empty, why the claim's values were discarded
};

struct SignInOutcome {
  std::string user_id{};
  std::string rejection{};  // unless empty, the sign-in has failed, but must still be committed
};

// Creates or updates the person's user. Unauthorized for a rejection that changes nothing.
Result<SignInOutcome> sign_in_person(Transaction& transaction, const PersonClaims& claims);

}  // namespace predastore::access
