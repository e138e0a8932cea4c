#pragma once

#include <cstdint>
#include <string>

#include "access/identity/record.h"

// Edits of the policy documents of an entity. They take effect with save_entity().
namespace predastore::access {

// Returns the number of the new version. The first version becomes the default.
Result<std::uint32_t> add_policy_version(Entity& managed, const std::string& document,
                                         std::int64_t now_ms);
Result<const pb::PolicyVersion*> get_policy_version(const Entity& managed, std::uint32_t number);
// Conflict for the default version.
Result<void> delete_policy_version(Entity& managed, std::uint32_t number);

// Binds the users and roles that the document names to their current ids.
Result<void> set_trust_policy(const AccessState& state, Entity& role, const std::string& document);
// Adds an inline policy that denies everything to the sessions issued until now.
void revoke_sessions(Entity& role, std::int64_t now_ms);
// Whether that policy, from any API, denies the role's sessions of this time.
bool has_revoked_session(const Record& role, std::int64_t issued_ms);
// Whether an inline policy has the name and size of that one. It counts against no limit.
bool is_session_revocation(const pb::NamedText& inline_policy);

}  // namespace predastore::access
