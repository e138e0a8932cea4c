#include "access/rules/accounts.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "access/rules/entities.h"
#include "access/rules/keys.h"
#include "base/text.h"

namespace predastore::access {
namespace {

bool is_account_id(std::string_view text) {
  return text.size() == 12 && text.find_first_not_of("0123456789") == std::string_view::npos;
}

}  // namespace

Result<const Record*> get_account(const AccessState& state, std::string_view id_or_name) {
  for (const Record* record : state.list(records::kAccounts)) {
    if (record->account.id == id_or_name || record->account.name == id_or_name) return record;
  }
  return not_found("account", id_or_name);
}

Result<const Record*> create_account(Transaction& transaction, const std::string& name,
                                     std::string id) {
  const AccessState& state = transaction.state();
  if (id.empty()) id = fmt::format("{:012}", transaction.generator().below(1'000'000'000'000));
  if (!is_account_id(id))
    return make_error(ErrorCode::InvalidArgument, "invalid account id: use 12 digits");
  PREDA_CHECK(NameRule{}.check("account name", name));
  if (get_account(state, name)) return already_exists("account", name);
  if (get_account(state, id)) return already_exists("account", id);
  const auto count =
      std::ranges::count(state.list(records::kAccounts), false, &Record::is_mirrored);
  PREDA_CHECK(check_limit("accounts", count + 1, 1000));

  std::array<std::byte, 32> canonical_id{};
  transaction.generator().fill(canonical_id);
  pb::AccessRecord stored;
  pb::Account& account = *stored.mutable_account();
  account.set_id(id);
  account.set_name(name);
  account.set_canonical_id(to_hex(canonical_id));
  account.set_created_ms(transaction.now_ms());
  return transaction.put(std::move(stored));
}

Result<void> delete_account(Transaction& transaction, std::string_view id_or_name) {
  const AccessState& state = transaction.state();
  PREDA_TRY(const Record* record, get_account(state, id_or_name));
  const std::string& id = record->account.id;
  if (id == state.first_account().id)
    return make_error(ErrorCode::Conflict, "cannot delete the cluster's first account");
  for (const Entity::Kind kind :
       {Entity::USER, Entity::GROUP, Entity::ROLE, Entity::POLICY, Entity::PROVIDER}) {
    const auto entities = list_entities(state, kind, id);
    if (!entities.empty())
      return make_error(ErrorCode::Conflict,
                        fmt::format("cannot delete account {}: delete {} first", id_or_name,
                                    entities.front()->arn));
  }
  for (const Record* key : keys_of(state, id, "")) transaction.erase(*key);
  transaction.erase(*record);
  return {};
}

Result<void> set_account_limits(Transaction& transaction, std::string_view id_or_name,
                                AccountLimits limits) {
  const AccessState& state = transaction.state();
  PREDA_TRY(const Record* record, get_account(state, id_or_name));
  if (limits.is_disabled == true && record->account.id == state.first_account().id)
    return make_error(ErrorCode::Conflict,
                      "cannot disable the cluster's first account. Disable its keys instead");
  pb::AccessRecord stored = record->stored;
  if (limits.is_disabled.has_value())
    stored.mutable_account()->set_is_disabled(*limits.is_disabled);
  if (limits.quota_bytes) stored.mutable_account()->set_quota_bytes(*limits.quota_bytes);
  PREDA_CHECK(transaction.put(std::move(stored)));
  return {};
}

Result<void> set_public_access_block(Transaction& transaction, std::string_view account,
                                     const std::string& document) {
  PREDA_TRY(const Record* record, get_account(transaction.state(), account));
  pb::AccessRecord stored = record->stored;
  stored.mutable_account()->set_public_access_block(document);
  PREDA_CHECK(transaction.put(std::move(stored)));
  return {};
}

Result<void> set_options(Transaction& transaction, AccessOptions options) {
  pb::AccessRecord stored = transaction.state().find(records::kOptions)->stored;
  stored.mutable_options()->set_are_new_buckets_open(options.are_new_buckets_open);
  stored.mutable_options()->set_has_minio_clients(options.has_minio_clients);
  stored.mutable_options()->set_has_minio_profile(options.has_minio_profile);
  PREDA_CHECK(transaction.put(std::move(stored)));
  return {};
}

Result<void> set_lists_own_buckets(Transaction& transaction, bool is_on) {
  pb::AccessRecord stored = transaction.state().find(records::kOptions)->stored;
  stored.mutable_options()->set_lists_own_buckets(is_on);
  PREDA_CHECK(transaction.put(std::move(stored)));
  return {};
}

}  // namespace predastore::access
