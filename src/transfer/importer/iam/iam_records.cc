#include "importer/iam/iam_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "access/rules/entities.h"
#include "access/rules/keys.h"
#include "access/rules/policies.h"
#include "access/rules/revoked_secrets.h"
#include "access/rules/sign_on.h"
#include "access/rules/skipped_policies.h"
#include "copy/policy/stored_translation.h"
#include "digest/hash.h"

namespace predastore::importer {
namespace {

std::string_view minio_name_of(const access::Entity& entity) {
  const access::pb::NamedText* tag = access::find_named(entity.tags(), access::kMinioNameTag);
  return tag == nullptr ? std::string_view{} : tag->text();
}

// Everything that decides requests. Descriptions and rate limits may differ.
auto permissions_of_entity(const access::Entity& entity) {
  std::set<std::string> links{entity.attached_policies().begin(), entity.attached_policies().end()};
  links.insert(entity.groups().begin(), entity.groups().end());
  std::vector<std::string> texts{entity.name(), entity.boundary()};
  for (const access::pb::NamedText& each : entity.inline_policies()) texts.push_back(each.text());
  if (const auto version = access::get_policy_version(entity, entity.default_version()))
    texts.push_back((*version)->document());
  return std::pair{std::move(links), std::move(texts)};
}

bool has_imported_permissions(const access::Entity& local, const access::Entity& imported) {
  const auto [local_links, local_texts] = permissions_of_entity(local);
  const auto [links, texts] = permissions_of_entity(imported);
  return local_links == links &&
         std::ranges::equal(local_texts, texts, copy::is_stored_translation);
}

// Empty if there is no difference.
std::string_view key_difference(const access::pb::AccessKey& local,
                                const access::pb::AccessKey& imported) {
  if (local.account() != imported.account() || local.user() != imported.user()) return "owner";
  if (!digest::constant_time_equal(local.secret(), imported.secret())) return "secret";
  if (local.is_enabled() != imported.is_enabled()) return "status";
  if (local.expires_ms() != imported.expires_ms()) return "expiry";
  return copy::is_stored_translation(local.policy(), imported.policy()) ? "" : "policy";
}

void set_item_conflict(IamItem& item, std::string_view difference) {
  item.outcome = IamOutcome::conflict;
  const bool has_keys = item.kind != "policy" && item.kind != "group";
  item.reason = fmt::format("{}. Remove it and repeat the import{}, or keep it", difference,
                            has_keys ? " with --restore " + item.name : "");
}

}  // namespace

void IamNames::add(const std::string& name) { ++spellings_[access::policy::fold_case(name)]; }

std::string IamNames::local_name(const std::string& name) const {
  const access::NameRule& rule = access::entity_name_rule(kind_);
  const std::string folded = access::policy::fold_case(name);
  const auto spellings = spellings_.find(folded);
  const bool is_ambiguous =
      name != folded && spellings != spellings_.end() && spellings->second > 1;
  // An account's policy would hide AWS's policy of the same name from commands and manifests.
  const auto is_namesake = [&](const access::RecordPtr& policy) {
    return access::policy::fold_case(policy->entity().name()) == folded;
  };
  const bool is_reserved =
      kind_ == access::Entity::POLICY && std::ranges::any_of(access::aws_policies(), is_namesake);
  if (rule.accepts(name) && !is_ambiguous && !is_reserved) return name;
  return access::substitute_name(kind_, name);
}

IamRecords::IamRecords(access::Transaction& transaction, std::vector<std::string> restored)
    : transaction_(transaction),
      restored_(std::move(restored)),
      account_(transaction.state().first_account().id) {
  for (const auto kind : {access::Entity::USER, access::Entity::GROUP, access::Entity::POLICY})
    counts_[kind] = std::ssize(access::list_entities(transaction.state(), kind, account_));
}

void IamRecords::note_key(const std::string& id, std::string_view user) {
  if (access::was_key_revoked(transaction_.state(), id)) users_with_revoked_keys_.emplace(user);
}

bool IamRecords::skip_unless_restored(IamItem& item) const {
  if (std::ranges::count(restored_, item.name) > 0) return false;
  skip_item(item, fmt::format("it was removed from this cluster, or a key of it was revoked. To "
                              "import it anyway, run `predastore import iam` with --restore {}",
                              item.name));
  return true;
}

access::Entity IamRecords::new_entity(const IamNames& names, IamItem& item) const {
  access::Entity entity = access::new_entity(names.kind(), account_, names.local_name(item.name));
  access::set_named(*entity.mutable_tags(), std::string{access::kMinioNameTag}, item.name);
  if (entity.name() != item.name) item.local_name = entity.name();
  return entity;
}

std::optional<std::string> IamRecords::add_entity(access::Entity entity, IamItem& item) {
  const access::Entity::Kind kind = entity.kind();
  const std::string_view kind_name = access::records::kind_name(kind);
  if (const auto found = access::get_entity(transaction_.state(), kind, account_, entity.name())) {
    const access::Entity& local = (*found)->entity();
    const bool is_imported = !item.name.empty() && minio_name_of(local) == item.name;
    if (is_imported && has_imported_permissions(local, entity)) {
      item.outcome = IamOutcome::unchanged;
      return local.id();
    }
    set_item_conflict(item,
                      fmt::format("the {} {} exists and {}", kind_name, local.name(),
                                  is_imported ? "has other permissions" : "was not imported"));
    return std::nullopt;
  }
  if (kind == access::Entity::USER && users_with_revoked_keys_.contains(item.name) &&
      skip_unless_restored(item))
    return std::nullopt;
  const Result<void> fits =
      access::check_limit(fmt::format("{} records per account", kind_name), counts_[kind] + 1,
                          access::entities_per_account(kind));
  if (!fits) {
    skip_item(item, fits.error().detail);
    return std::nullopt;
  }
  const auto saved = access::import_entity(transaction_, std::move(entity));
  if (!saved) {
    skip_item(item, saved.error().detail);
    return std::nullopt;
  }
  ++counts_[kind];
  created_.push_back((*saved)->stored);
  return (*saved)->entity().id();
}

void IamRecords::add_key(access::pb::AccessKey key, IamItem& item) {
  key.set_account(account_);
  if (const auto found = access::get_key(transaction_.state(), key.id())) {
    const std::string_view difference = key_difference((*found)->key(), key);
    item.outcome = IamOutcome::unchanged;
    if (!difference.empty())
      set_item_conflict(item, fmt::format("the access key exists with another {}", difference));
    return;
  }
  // By id, because the secret may have changed in MinIO since the removal.
  if (access::was_key_revoked(transaction_.state(), key.id()) && skip_unless_restored(item)) return;
  if (const auto saved = access::import_key(transaction_, std::move(key)))
    created_.push_back((*saved)->stored);
  else
    skip_item(item, saved.error().detail);
}

void skip_item(IamItem& item, std::string reason) {
  item.outcome = IamOutcome::skipped;
  item.reason = std::move(reason);
}

}  // namespace predastore::importer
