#include "access/identity/access_state.h"

#include <utility>

#include "access/identity/record.h"

namespace predastore::access {

AccessOptions AccessState::options() const {
  const pb::AccessOptions& stored = options_->stored.options();
  return {stored.are_new_buckets_open(), stored.has_minio_clients(), stored.has_minio_profile()};
}

bool AccessState::lists_own_buckets() const {
  return options_->stored.options().lists_own_buckets();
}

const Account& AccessState::first_account() const {
  return *accounts_.at(options_->stored.options().first_account());
}

const Account* AccessState::find_account(std::string_view id) const {
  if (id == "root") return &first_account();
  const auto found = accounts_.find(id);
  return found == accounts_.end() ? nullptr : found->second;
}

const Account* AccessState::find_account_by_canonical_id(std::string_view canonical_id) const {
  for (const auto& [id, account] : accounts_) {
    if (account->canonical_id == canonical_id) return account;
  }
  return nullptr;
}

std::optional<std::string> AccessState::principal_id(std::string_view arn) const {
  const Record* record = find_by_arn(arn);
  if (record == nullptr) return std::nullopt;
  const Entity& entity = record->entity();
  if (entity.kind() != Entity::USER && entity.kind() != Entity::ROLE) return std::nullopt;
  return entity.id();
}

const Record* AccessState::find(std::string_view name) const {
  const auto found = records_.find(name);
  return found == records_.end() ? nullptr : found->second.get();
}

std::vector<const Record*> AccessState::list(std::string_view name_prefix) const {
  std::vector<const Record*> found;
  for (auto at = records_.lower_bound(name_prefix);
       at != records_.end() && at->first.starts_with(name_prefix); ++at)
    found.push_back(at->second.get());
  return found;
}

const Record* AccessState::find_by_id(std::string_view id) const {
  if (const auto found = entities_.find(id); found != entities_.end()) return found->second;
  for (const RecordPtr& record : aws_policies()) {
    if (record->entity().id() == id) return record.get();
  }
  return nullptr;
}

// arn:aws:iam::ACCOUNT:KIND/PATH/NAME, where the name of a provider can contain slashes.
const Record* AccessState::find_by_arn(std::string_view arn) const {
  const std::string_view account = account_of_arn(arn);
  const std::size_t slash = arn.find('/');
  for (const Entity::Kind kind :
       {Entity::USER, Entity::GROUP, Entity::ROLE, Entity::POLICY, Entity::PROVIDER}) {
    if (!arn.substr(0, slash).ends_with(records::kind_name(kind))) continue;
    const auto name = arn.substr((kind == Entity::PROVIDER ? slash : arn.rfind('/')) + 1);
    const Record* record = account == kAwsAccount ? find_by_id(records::aws_policy_id(name))
                                                  : find(records::entity_name(kind, account, name));
    if (record != nullptr && record->arn == arn) return record;
  }
  return nullptr;
}

void AccessState::put(RecordPtr record) {
  const std::string_view name = record->name;
  erase(name);
  if (record->stored.has_entity()) {
    // After a rename, the record with the new name can arrive before the old one is erased.
    entities_.erase(record->entity().id());
    entities_.emplace(record->entity().id(), record.get());
  }
  if (record->stored.has_account()) accounts_.emplace(record->account.id, &record->account);
  if (record->stored.has_options()) options_ = record.get();
  records_.emplace(name, std::move(record));
}

void AccessState::erase(std::string_view name) {
  const auto found = records_.find(name);
  if (found == records_.end()) return;
  const RecordPtr record = std::move(found->second);
  records_.erase(found);
  if (find_by_id(record->entity().id()) == record.get()) entities_.erase(record->entity().id());
  accounts_.erase(record->account.id);
}

}  // namespace predastore::access
