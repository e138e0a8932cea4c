#include "admin/access/account_editor.h"

#include <fmt/format.h>

#include <utility>

#include "access/rules/key_users.h"
#include "access/rules/keys.h"
#include "access/rules/policies.h"
#include "access/rules/sign_on.h"

namespace predastore::admin {
namespace {

using access::Entity;
using access::Record;

constexpr int kPolicyVersionsKept = 5;

Error other_owner_error(const access::AccessState& state, const access::pb::AccessKey& key,
                        const std::string& wanted) {
  const Record* owner = state.find_by_id(key.user());
  if (owner == nullptr)
    return make_error(ErrorCode::Conflict,
                      "access key " + key.id() + " belongs to the root user. Use a new id");
  return make_error(
      ErrorCode::Conflict,
      fmt::format("access key {0} belongs to another user, {1}, and cannot move to {2}. Name {1} "
                  "as its user, or use a new key id. To rename the user, first run `aws iam "
                  "update-user --user-name {1} --new-user-name {2}`",
                  key.id(), owner->entity().name(), wanted));
}

}  // namespace

Result<const Record*> get_named_entity(const access::AccessState& state, Entity::Kind kind,
                                       const std::string& account, const std::string& name) {
  auto own = access::get_entity(state, kind, account, name);
  if (own || kind != Entity::POLICY) return own;
  if (const Record* aws = state.find_by_id(access::records::aws_policy_id(name))) return aws;
  return own;
}

Result<void> AccountEditor::put_policy(const std::string& name, const std::string& document) {
  Entity managed = stored_or_new(Entity::POLICY, name);
  const auto current = access::get_policy_version(managed, managed.default_version());
  if (current && (*current)->document() == document) return {};
  PREDA_TRY(const auto number,
            access::add_policy_version(managed, document, transaction_.now_ms()));
  managed.set_default_version(number);
  if (managed.versions_size() > kPolicyVersionsKept) {
    PREDA_CHECK(access::delete_policy_version(managed, managed.versions(0).number()));
  }
  return save(std::move(managed));
}

Result<void> AccountEditor::put_principal(Kind kind, const std::string& name,
                                          const api::UserSettings& settings) {
  Entity entity = stored_or_new(kind, name);
  if (settings.policy == "")
    access::erase_named(*entity.mutable_inline_policies(), access::kPermissionsPolicy);
  else if (settings.policy)
    access::set_named(*entity.mutable_inline_policies(), access::kPermissionsPolicy,
                      *settings.policy);
  if (settings.policies) {
    PREDA_TRY(*entity.mutable_attached_policies(), ids_of(Entity::POLICY, *settings.policies));
  }
  if (settings.groups) {
    PREDA_TRY(*entity.mutable_groups(), ids_of(Entity::GROUP, *settings.groups));
  }
  if (settings.requests_per_second) entity.set_requests_per_second(*settings.requests_per_second);
  if (settings.bytes_per_second) entity.set_bytes_per_second(*settings.bytes_per_second);
  if (settings.sso_group) {
    PREDA_CHECK(access::set_sso_group(transaction_, entity, *settings.sso_group));
  }
  if (settings.enabled.has_value()) {
    access::set_user_enabled(transaction_, entity, *settings.enabled);
  }
  return save(std::move(entity));
}

Result<const Record*> AccountEditor::put_key(const std::string& id,
                                             const api::ImportKey& settings) {
  const bool is_root = settings.root.value_or(false);
  if (is_root && settings.user)
    return make_error(ErrorCode::InvalidArgument, "specify either a user or root, not both");
  PREDA_CHECK(access::check_text("secret access key", settings.secret_access_key, 256));

  const auto stored = access::get_key(state(), id);
  if (stored && (*stored)->key().account() != account_)
    return make_error(
        ErrorCode::Conflict,
        "access key " + id +
            " belongs to another account. Select it with --account, or use another id");
  access::pb::AccessKey key;
  key.set_is_enabled(true);
  if (stored) key = (*stored)->key();
  key.set_id(id);
  key.set_account(account_);
  key.set_secret(settings.secret_access_key);
  if (settings.description) key.set_description(*settings.description);
  if (settings.policy) key.set_policy(*settings.policy);
  if (settings.expires_ms) key.set_expires_ms(*settings.expires_ms);
  if (settings.enabled) key.set_is_enabled(*settings.enabled);

  if (settings.user) {
    PREDA_TRY(const Record* user, get(Entity::USER, *settings.user));
    if (stored && key.user() != user->entity().id())
      return other_owner_error(state(), key, *settings.user);
    key.set_user(user->entity().id());
  } else if (is_root) {
    key.clear_user();
  } else if (!stored) {
    return access::create_standalone_key(transaction_, std::move(key));
  } else if (const Record* user = state().find_by_id(key.user());
             user == nullptr || !user->entity().is_implicit()) {
    return make_error(ErrorCode::Conflict, "access key " + id +
                                               " belongs to another user. Name its owner, which "
                                               "`predastore key ls` shows, or use a new id");
  } else if (!key.policy().empty()) {
    if (key.policy() != (*stored)->key().policy()) key.clear_minio_policy();
    PREDA_CHECK(access::set_key_permissions(transaction_, id, key.policy()));
  }
  if (stored) return access::update_key(transaction_, std::move(key));
  return access::create_key(transaction_, std::move(key));
}

Result<void> AccountEditor::set_link(Kind kind, const std::string& holder, const Record& target,
                                     bool is_linked) {
  PREDA_TRY(const Record* record, get(kind, holder));
  Entity entity = record->entity();
  const bool is_group = target.entity().kind() == Entity::GROUP;
  access::Strings& ids = is_group ? *entity.mutable_groups() : *entity.mutable_attached_policies();
  if (is_linked)
    access::add_unique(ids, target.entity().id());
  else if (!access::erase_value(ids, target.entity().id()))
    return make_error(ErrorCode::NotFound,
                      fmt::format("{} {} {} {}", access::records::kind_name(kind), holder,
                                  is_group ? "is not a member of group" : "has no attached policy",
                                  target.entity().name()));
  return save(std::move(entity));
}

Result<void> AccountEditor::revoke_sessions(const std::string& role) {
  PREDA_TRY(const Record* record, get(Entity::ROLE, role));
  Entity entity = record->entity();
  access::revoke_sessions(entity, transaction_.now_ms());
  return save(std::move(entity));
}

Result<void> AccountEditor::remove(Kind kind, const std::string& name) {
  PREDA_TRY(const Record* record, get(kind, name));
  for (const Record* key : access::keys_of(state(), account_, record->entity().id()))
    transaction_.erase(*key);
  Record emptied = *record;
  Entity& entity = *emptied.stored.mutable_entity();
  entity.clear_inline_policies();
  entity.clear_attached_policies();
  entity.clear_groups();
  entity.clear_versions();
  return access::delete_entity(transaction_, emptied);
}

Entity AccountEditor::stored_or_new(Kind kind, const std::string& name) const {
  const auto stored = get(kind, name);
  return stored ? (*stored)->entity() : access::new_entity(kind, account_, name);
}

Result<void> AccountEditor::save(Entity entity) {
  PREDA_CHECK(access::save_entity(transaction_, std::move(entity)));
  return {};
}

Result<access::Strings> AccountEditor::ids_of(Kind kind,
                                              const std::vector<std::string>& names) const {
  access::Strings ids;
  for (const std::string& name : names) {
    PREDA_TRY(const Record* record, get(kind, name));
    access::add_unique(ids, record->entity().id());
  }
  return ids;
}

}  // namespace predastore::admin
