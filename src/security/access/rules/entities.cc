#include "access/rules/entities.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "access/rules/key_users.h"
#include "access/rules/keys.h"
#include "access/rules/people.h"
#include "access/rules/policies.h"

namespace predastore::access {
namespace {

struct KindRules {
  std::string_view id_prefix;
  NameRule name;
  int per_account;
};
constexpr std::array<KindRules, Entity::Kind_ARRAYSIZE> kKindRules{{
    {"AIDA", {1, 64}, 10'000},             // user
    {"AGPA", {1, 128}, 5000},              // group
    {"AROA", {1, 64}, 1000},               // role
    {"ANPA", {1, 128}, 10'000},            // policy
    {"AOPA", {1, 255, "-._~%:/[]"}, 100},  // provider
}};
struct LinkLimits {
  int policies = 20;
  int groups = 10;
};
constexpr LinkLimits kImportedLinkLimits{kExternalLinksMax, kExternalLinksMax};
constexpr NameRule kInlinePolicyName{1, 128};
constexpr NameRule kPath{1, 512, "/+=,.@_-"};
constexpr std::uint32_t kRoleSessionMinS = 3600;
constexpr std::uint32_t kRoleSessionMaxS = 12 * 3600;

const KindRules& rules_of(Entity::Kind kind) {
  return kKindRules.at(static_cast<std::size_t>(kind));
}

Result<void> check_reference(const AccessState& state, const Entity& from, Entity::Kind kind,
                             const std::string& id) {
  const Record* record = state.find_by_id(id);
  if (record == nullptr) return not_found(records::kind_name(kind), id);
  PREDA_CHECK(get_entity_by_arn(state, kind, from.account(), record->arn));
  return {};
}

Result<void> check_permissions(const AccessState& state, const Entity& entity, LinkLimits limits) {
  std::ptrdiff_t inline_bytes = 0;
  for (const pb::NamedText& each : entity.inline_policies()) {
    PREDA_CHECK(kInlinePolicyName.check("policy name", each.name()));
    if (!is_session_revocation(each))
      inline_bytes += std::ssize(each.name()) + std::ssize(each.text());
  }
  PREDA_CHECK(check_limit("bytes of inline policies", inline_bytes, 64 * 1024));
  PREDA_CHECK(check_limit("attached policies", entity.attached_policies_size(), limits.policies));
  PREDA_CHECK(check_limit("groups per user", entity.groups_size(), limits.groups));
  for (const std::string& id : entity.attached_policies()) {
    PREDA_CHECK(check_reference(state, entity, Entity::POLICY, id));
  }
  for (const std::string& id : entity.groups()) {
    PREDA_CHECK(check_reference(state, entity, Entity::GROUP, id));
  }
  if (entity.boundary().empty()) return {};
  return check_reference(state, entity, Entity::POLICY, entity.boundary());
}

Result<void> check_provider(const Entity& provider) {
  // The name prefixes the provider's condition keys, so it must not be a word such as "aws".
  if ((!provider.url().starts_with("https://") && !provider.url().starts_with("http://")) ||
      provider.name().find_first_of(".:/") == std::string::npos)
    return make_error(ErrorCode::InvalidArgument,
                      "invalid provider URL: use the issuer, such as https://login.example.com");
  PREDA_CHECK(check_text("provider URL", provider.url(), 255));
  PREDA_CHECK(check_limit("client ids", provider.client_ids_size(), 100));
  PREDA_CHECK(check_limit("thumbprints", provider.thumbprints_size(), 5));
  for (const std::string& id : provider.client_ids()) {
    PREDA_CHECK(check_text("client id", id, 255));
  }
  for (const std::string& thumbprint : provider.thumbprints()) {
    PREDA_CHECK(NameRule{40, 40, ""}.check("thumbprint", thumbprint));
  }
  return {};
}

Result<void> check_entity(const AccessState& state, const Entity& entity, LinkLimits limits) {
  if (entity.account() == kAwsAccount)
    return make_error(ErrorCode::InvalidArgument,
                      "cannot change " + entity.name() + ": it is an AWS managed policy");
  if (state.find(std::string{records::kAccounts} + entity.account()) == nullptr)
    return not_found("account", entity.account());
  const std::string what = fmt::format("{} name", records::kind_name(entity.kind()));
  PREDA_CHECK(rules_of(entity.kind()).name.check(what, entity.name()));
  PREDA_CHECK(kPath.check("path", entity.path()));
  if (!entity.path().starts_with('/') || !entity.path().ends_with('/'))
    return make_error(ErrorCode::InvalidArgument, "invalid path: it must start and end with /");
  PREDA_CHECK(check_text("description", entity.description(), 1000));
  PREDA_CHECK(check_tags(entity.tags()));
  PREDA_CHECK(check_limit("versions per policy", entity.versions_size(), 5));
  if (entity.kind() == Entity::ROLE &&
      (entity.session_max_s() < kRoleSessionMinS || entity.session_max_s() > kRoleSessionMaxS))
    return make_error(ErrorCode::InvalidArgument,
                      "invalid maximum session duration: use 3600 to 43200 seconds");
  if (entity.kind() == Entity::PROVIDER) return check_provider(entity);
  return check_permissions(state, entity, limits);
}

// An imported entity that exceeds the limits can be changed, but not grow.
LinkLimits link_limits_of(const Record* previous) {
  const LinkLimits usual;
  if (previous == nullptr) return usual;
  return {std::max(usual.policies, previous->entity().attached_policies_size()),
          std::max(usual.groups, previous->entity().groups_size())};
}

void assign_new_id(const Transaction& transaction, Entity& entity) {
  entity.set_id(fmt::format("{}{:017X}", rules_of(entity.kind()).id_prefix,
                            transaction.generator().next_u64()));
  entity.set_created_ms(transaction.now_ms());
}

Result<const Record*> put_entity(Transaction& transaction, Entity entity) {
  pb::AccessRecord stored;
  *stored.mutable_entity() = std::move(entity);
  return transaction.put(std::move(stored));
}

// What must be done before the entity can be deleted; empty if nothing.
std::string_view deletion_obstacle(const AccessState& state, const Entity& entity) {
  if (entity.account() == kAwsAccount) return "it is an AWS managed policy";
  if (entity.has_sign_on() && has_people(state, entity.id()))
    return "people sign in through it. To end the sessions of workloads, run `predastore role "
           "revoke`. To suspend the people too, run `predastore sso rm` first";
  if (!entity.inline_policies().empty()) return "delete its inline policies first";
  if (!entity.attached_policies().empty()) return "detach its policies first";
  if (!entity.groups().empty()) return "remove it from its groups first";
  if (entity.versions_size() > 1) return "delete its non-default versions first";
  if (!keys_of(state, entity.account(), entity.id()).empty()) return "delete its access keys first";
  if (referrers_of(state, entity.account(), entity.id()).empty()) return {};
  return entity.kind() == Entity::GROUP ? "remove its members first"
                                        : "detach it from all users, groups and roles first";
}

}  // namespace

Result<const Record*> get_entity(const AccessState& state, Entity::Kind kind,
                                 std::string_view account, std::string_view name) {
  if (const Record* record = state.find(records::entity_name(kind, account, name))) return record;
  return not_found(records::kind_name(kind), name);
}

Result<const Record*> get_entity_by_arn(const AccessState& state, Entity::Kind kind,
                                        std::string_view account, std::string_view arn) {
  const Record* record = state.find_by_arn(arn);
  if (record == nullptr || record->entity().kind() != kind ||
      (record->entity().account() != account && record->entity().account() != kAwsAccount))
    return not_found(records::kind_name(kind), arn);
  return record;
}

std::vector<const Record*> list_entities(const AccessState& state, Entity::Kind kind,
                                         std::string_view account) {
  return state.list(records::entity_name(kind, account, ""));
}

std::vector<const Record*> referrers_of(const AccessState& state, std::string_view account,
                                        std::string_view id) {
  std::vector<const Record*> found;
  for (const Entity::Kind kind : {Entity::GROUP, Entity::ROLE, Entity::USER}) {
    for (const Record* record : list_entities(state, kind, account)) {
      const Entity& entity = record->entity();
      if (entity.boundary() == id || contains(entity.attached_policies(), id) ||
          contains(entity.groups(), id))
        found.push_back(record);
    }
  }
  return found;
}

int entities_per_account(Entity::Kind kind) { return rules_of(kind).per_account; }

const NameRule& entity_name_rule(Entity::Kind kind) { return rules_of(kind).name; }

Entity new_entity(Entity::Kind kind, const std::string& account, const std::string& name) {
  Entity entity;
  entity.set_kind(kind);
  entity.set_account(account);
  entity.set_name(name);
  entity.set_path("/");
  if (kind == Entity::ROLE) entity.set_session_max_s(kRoleSessionMinS);
  if (kind == Entity::PROVIDER) {
    entity.set_url(name);
    if (const std::size_t scheme = name.find("://"); scheme != std::string::npos)
      entity.set_name(name.substr(scheme + 3));
  }
  return entity;
}

Result<const Record*> save_entity(Transaction& transaction, Entity entity) {
  const AccessState& state = transaction.state();
  const KindRules& rules = rules_of(entity.kind());
  const std::string_view kind = records::kind_name(entity.kind());
  const Record* previous = state.find_by_id(entity.id());
  PREDA_CHECK(check_entity(state, entity,
                           entity.has_person() ? kImportedLinkLimits : link_limits_of(previous)));
  const auto same_name = get_entity(state, entity.kind(), entity.account(), entity.name());
  if (same_name && (*same_name)->entity().id() != entity.id())
    return already_exists(kind, entity.name());

  if (previous != nullptr) {
    PREDA_CHECK(pass_permissions_to_keys(transaction, previous->entity(), entity));
    transaction.erase(*previous);
  } else {
    const auto count = std::ranges::count(list_entities(state, entity.kind(), entity.account()),
                                          false, &Record::is_mirrored);
    PREDA_CHECK(
        check_limit(fmt::format("{} records per account", kind), count + 1, rules.per_account));
    assign_new_id(transaction, entity);
  }
  return put_entity(transaction, std::move(entity));
}

Result<const Record*> import_entity(Transaction& transaction, Entity entity) {
  const AccessState& state = transaction.state();
  transaction.accept_ineffective_denials();
  PREDA_CHECK(check_entity(state, entity, kImportedLinkLimits));
  if (get_entity(state, entity.kind(), entity.account(), entity.name()) ||
      state.find_by_id(entity.id()) != nullptr)
    return already_exists(records::kind_name(entity.kind()), entity.name());
  if (entity.id().empty()) assign_new_id(transaction, entity);
  return put_entity(transaction, std::move(entity));
}

Result<void> delete_entity(Transaction& transaction, const Record& record) {
  const Entity& entity = record.entity();
  const std::string_view obstacle = deletion_obstacle(transaction.state(), entity);
  if (!obstacle.empty())
    return make_error(ErrorCode::Conflict,
                      fmt::format("cannot delete {} {}: {}", records::kind_name(entity.kind()),
                                  entity.name(), obstacle));
  transaction.erase(record);
  return {};
}

Result<void> check_tags(const NamedTexts& tags) {
  PREDA_CHECK(check_limit("tags", tags.size(), 50));
  for (const pb::NamedText& tag : tags) {
    if (tag.name().empty() || policy::fold_case(tag.name()).starts_with("aws:"))
      return make_error(ErrorCode::InvalidArgument,
                        "invalid tag key: it must not be empty or start with aws:");
    PREDA_CHECK(check_text("tag key", tag.name(), 128));
    PREDA_CHECK(check_text("tag value", tag.text(), 256));
  }
  return {};
}

void set_user_enabled(const Transaction& transaction, Entity& user, bool is_enabled) {
  if (user.is_disabled() != is_enabled) return;
  user.set_is_disabled(!is_enabled);
  // Not the time of disabling: other nodes can issue sessions for another second.
  if (is_enabled) user.set_reenabled_ms(transaction.now_ms());
}

}  // namespace predastore::access
