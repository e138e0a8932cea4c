#include "admin/access/differences.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "access/identity/session_token.h"
#include "access/policy/json_tree.h"
#include "access/rules/entities.h"
#include "access/rules/key_users.h"
#include "access/rules/keys.h"
#include "access/rules/lists.h"
#include "access/rules/policies.h"
#include "access/rules/sign_on.h"
#include "admin/access/grants.h"

namespace predastore::admin {
namespace {

// By their names in an apply file.
using IdentitySettings = std::map<std::string, std::string>;

std::string entity_name_of(const access::AccessState& state, const std::string& id) {
  const access::Record* record = state.find_by_id(id);
  return record == nullptr ? id : record->entity().name();
}

std::string entity_names_of(const access::AccessState& state, const access::Strings& ids) {
  std::string names;
  for (const std::string& id : ids)
    names += (names.empty() ? "" : ", ") + entity_name_of(state, id);
  return names;
}

IdentitySettings sign_on_settings(const access::Entity& provider) {
  const access::pb::SignOn usual = access::default_sign_on();
  const access::pb::SignOn& stored = provider.has_sign_on() ? provider.sign_on() : usual;
  return {
      {"url", provider.has_sign_on() ? provider.url() : ""},
      {"client_id", stored.client_id()},
      {"display_name", stored.display_name() == usual.display_name() ? "" : stored.display_name()},
      {"scopes", stored.scopes()},
      {"claim", stored.claim() == usual.claim() ? "" : stored.claim()},
      {"key_days", stored.key_days() == usual.key_days() ? "" : std::to_string(stored.key_days())}};
}

IdentitySettings identity_settings(const access::AccessState& state, const access::Record* record) {
  if (record == nullptr) return {};
  if (record->stored.has_key()) {
    const access::pb::AccessKey& key = record->key();
    return {{"user", entity_name_of(state, key.user())},
            {"permissions", policy_summary(key.policy())},
            {"description", key.description()},
            {"expires", key.expires_ms() == 0 ? "" : access::policy_date(key.expires_ms())},
            {"enabled", key.is_enabled() ? "" : "false"}};
  }
  const access::Entity& entity = record->entity();
  if (entity.kind() == access::Entity::PROVIDER) return sign_on_settings(entity);
  const auto rate = [](std::uint64_t value) { return value == 0 ? "" : std::to_string(value); };
  IdentitySettings settings{{"policies", entity_names_of(state, entity.attached_policies())},
                            {"groups", entity_names_of(state, entity.groups())},
                            {"boundary", entity_name_of(state, entity.boundary())},
                            {"requests_per_second", rate(entity.requests_per_second())},
                            {"bytes_per_second", rate(entity.bytes_per_second())},
                            {"enabled", entity.is_disabled() ? "false" : ""},
                            {"sso_group", entity.sso_group()},
                            {"permissions", ""}};
  const auto* own = access::find_named(entity.inline_policies(), access::kPermissionsPolicy);
  for (const access::pb::NamedText& each : entity.inline_policies())
    settings[&each == own ? "permissions" : "inline policy " + each.name()] =
        policy_summary(each.text());
  if (const auto version = access::get_policy_version(entity, entity.default_version()))
    settings["permissions"] = policy_summary((*version)->document());
  return settings;
}

api::AppliedChange describe_identity_change(const access::AccessState& state,
                                            const access::Transaction::Change& change) {
  Differences found;
  IdentitySettings before = identity_settings(state, change.before);
  for (const auto& [setting, value] : identity_settings(state, change.after))
    found.compare(setting, {before[setting], value}, true);
  const bool exists = change.before != nullptr;
  if (exists) {
    found.compare_secret("secret", {change.before->key().secret(), change.after->key().secret()},
                         true);
    found.compare_secret(
        "client_secret",
        {change.before->entity().sign_on().secret(), change.after->entity().sign_on().secret()},
        true);
    const std::uint64_t epoch = change.before->entity().sign_on().epoch();
    if (epoch != 0 && epoch != change.after->entity().sign_on().epoch())
      found.changed.emplace_back("suspend the keys of its people until they sign in again");
    if (found.changed.empty()) found.changed.emplace_back("store the same settings as declared");
  }
  api::AppliedChange item{exists ? "update" : "create", "key", change.after->key().id()};
  if (change.after->stored.has_entity()) {
    item.kind = access::records::kind_name(change.after->entity().kind());
    if (change.after->entity().kind() == access::Entity::PROVIDER) item.kind = "sso";
    item.name = change.after->entity().name();
  }
  if (!found.changed.empty()) item.details = std::move(found.changed);
  return item;
}

// `declared` is the JSON of the entry.
Differences undeclared_settings(const access::AccessState& state,
                                const Result<const access::Record*>& record,
                                const std::string& declared) {
  Differences found;
  if (!record) return {.kept = {"it stays removed, because its secret is revoked"}};
  const auto fields = access::policy::parse_json_tree(declared);
  for (const auto& [setting, value] : identity_settings(state, *record)) {
    std::string_view field = setting;
    if (setting == "permissions") field = "policy";
    if (setting == "expires") field = "expires_ms";
    if (setting != "user" && (!fields || fields->find(field) == nullptr))
      found.keep(setting, value);
  }
  return found;
}

void extend_details(std::vector<api::AppliedChange>& items, const api::AppliedChange& subject,
                    const std::vector<std::string>& lines) {
  auto item = std::ranges::find_if(items, [&subject](const api::AppliedChange& each) {
    return each.kind == subject.kind && each.name == subject.name;
  });
  if (item == items.end()) item = items.insert(item, subject);
  auto& details = item->details ? *item->details : item->details.emplace();
  details.insert(details.end(), lines.begin(), lines.end());
}

}  // namespace

void Differences::compare(std::string_view setting, const Values& values, bool is_declared) {
  const std::string usual = setting == "enabled" ? "true" : "(not set)";
  if (values.before != values.after)
    changed.push_back(fmt::format("{}: {} -> {}", setting,
                                  values.before.empty() ? usual : values.before,
                                  values.after.empty() ? usual : values.after));
  else if (!is_declared)
    keep(setting, values.after);
}

void Differences::compare_secret(std::string_view setting, const Values& values, bool is_declared) {
  const char* after = values.before == values.after ? "(hidden)" : "(a new value, hidden)";
  compare(setting, {values.before.empty() ? "" : "(hidden)", values.after.empty() ? "" : after},
          is_declared);
}

void Differences::keep(std::string_view setting, const std::string& value) {
  if (!value.empty()) kept.push_back(fmt::format("{}: {} (not in the file)", setting, value));
}

void Differences::add_to(api::AppliedChanges& applied, const char* kind,
                         const std::string& name) const {
  if (!changed.empty()) extend_details(applied.changes, {"update", kind, name}, changed);
  if (!kept.empty())
    extend_details(applied.kept ? *applied.kept : applied.kept.emplace(), {"keep", kind, name},
                   kept);
}

std::string exact_size_text(std::uint64_t bytes) {
  if (bytes == 0) return {};
  const bool is_decimal = bytes % 1'000'000 == 0;
  const std::uint64_t step = is_decimal ? 1000 : 1024;
  std::string unit = "B";
  for (const char prefix : std::string_view{"KMGTP"}) {
    if (bytes % step != 0) break;
    bytes /= step;
    unit = fmt::format("{}{}", prefix, is_decimal ? "B" : "iB");
  }
  return std::to_string(bytes) + unit;
}

std::string policy_summary(const std::string& document) {
  if (document.empty()) return {};
  if (std::string grants = describe_policy(document); grants != kCustomPolicy) return grants;
  const auto tree = access::policy::parse_json_tree(document);
  return tree ? access::policy::json_text(*tree) : document;
}

api::AppliedChanges compare_identities(const access::Transaction& transaction,
                                       const std::string& account_id,
                                       const api::Manifest& manifest) {
  const access::AccessState& state = transaction.state();
  api::AppliedChanges applied;
  const std::vector<access::Transaction::Change> changes = transaction.changes();
  // A manifest removes nothing, but a renamed provider leaves its former record.
  const auto renamed = std::ranges::find_if(changes, [](const auto& each) {
    return each.after == nullptr && each.before->stored.has_entity();
  });
  for (access::Transaction::Change change : changes) {
    if (change.after == nullptr) continue;
    if (renamed != changes.end() && renamed->before->entity().id() == change.after->entity().id())
      change.before = renamed->before;
    applied.changes.push_back(describe_identity_change(state, change));
  }
  const auto maps_people = [](const auto& group) { return group.second.sso_group.has_value(); };
  const access::Record* provider = access::find_sign_on(state);
  if (provider != nullptr && account_id == provider->entity().account() &&
      (manifest.sso || std::ranges::any_of(manifest.groups, maps_people))) {
    const api::SsoSettings declared = manifest.sso.value_or(api::SsoSettings{});
    const std::string& secret = provider->entity().sign_on().secret();
    Differences found = undeclared_settings(state, provider, encode_json(declared));
    found.compare_secret("client_secret", {secret, secret}, declared.client_secret.has_value());
    found.add_to(applied, "sso", provider->entity().name());
  }
  for (const auto& [name, group] : manifest.groups) {
    const auto record = access::get_entity(state, access::Entity::GROUP, account_id, name);
    undeclared_settings(state, record, encode_json(group)).add_to(applied, "group", name);
  }
  for (const auto& [name, user] : manifest.users) {
    const auto record = access::get_entity(state, access::Entity::USER, account_id, name);
    undeclared_settings(state, record, encode_json(user)).add_to(applied, "user", name);
  }
  for (const auto& [id, key] : manifest.keys) {
    const auto record = access::get_key(state, id);
    Differences found = undeclared_settings(state, record, encode_json(key));
    if (record && (*record)->key().secret() != key.secret_access_key)
      found.kept.emplace_back("secret: (hidden), because the one in the file is revoked");
    if (record && key.enabled == true && !(*record)->key().is_enabled())
      found.kept.emplace_back("enabled: false, because the secret is revoked");
    found.add_to(applied, "key", id);
  }
  return applied;
}

}  // namespace predastore::admin
