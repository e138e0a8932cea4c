#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "access/identity/transaction.h"
#include "access/rules/lists.h"
#include "access/rules/validation.h"

// Users, groups, roles, managed policies and providers. To change one, copy it from its record,
// edit the copy, and pass it to save_entity(), which checks all rules.
namespace predastore::access {

// The groups, and the policies, of a person or an imported entity.
inline constexpr int kExternalLinksMax = 100;

Result<const Record*> get_entity(const AccessState& state, Entity::Kind kind,
                                 std::string_view account, std::string_view name);
// Finds the account's entities and AWS's managed policies.
Result<const Record*> get_entity_by_arn(const AccessState& state, Entity::Kind kind,
                                        std::string_view account, std::string_view arn);
// Sorted by name.
std::vector<const Record*> list_entities(const AccessState& state, Entity::Kind kind,
                                         std::string_view account);
// The members of a group, or the entities that have a policy attached or as their boundary.
std::vector<const Record*> referrers_of(const AccessState& state, std::string_view account,
                                        std::string_view id);
int entities_per_account(Entity::Kind kind);
const NameRule& entity_name_rule(Entity::Kind kind);

// An unsaved entity with default values. The `name` of a provider is its URL.
Entity new_entity(Entity::Kind kind, const std::string& account, const std::string& name);
// Creates the entity if it has no id. Otherwise it replaces, and possibly renames, the stored one.
Result<const Record*> save_entity(Transaction& transaction, Entity entity);
// Creates an entity of another system, which may have 100 policies and 100 groups. It keeps its id
// if it has one. The caller checks entities_per_account(), so that the cost of many is linear.
Result<const Record*> import_entity(Transaction& transaction, Entity entity);
// Conflict while it has keys, policies, memberships or old versions, is attached, or is the
// provider through which people have signed in.
Result<void> delete_entity(Transaction& transaction, const Record& record);

// Edits an unsaved user. No key of a disabled user is usable, whatever its own state, and its
// sessions do not return when it is enabled again.
void set_user_enabled(const Transaction& transaction, Entity& user, bool is_enabled);

Result<void> check_tags(const NamedTexts& tags);

}  // namespace predastore::access
