#include "meta/access_records.h"

#include <fmt/format.h>

#include <set>

#include "base/codec.h"
#include "base/text.h"
#include "digest/hash.h"

namespace predastore::meta::access_records {
namespace {

// 1: state and secret. 2: also times and a description.
constexpr std::uint8_t kKeySettingVersion = 2;

}  // namespace

std::string_view kind_name(pb::Entity::Kind kind) {
  switch (kind) {
    case pb::Entity::USER: return "user";
    case pb::Entity::GROUP: return "group";
    case pb::Entity::ROLE: return "role";
    case pb::Entity::POLICY: return "policy";
    case pb::Entity::PROVIDER: return "oidc-provider";
    default: return "unknown";
  }
}

std::string entity_name(pb::Entity::Kind kind, std::string_view account, std::string_view name) {
  std::string result = fmt::format("{}/{}/", kind_name(kind), account);
  for (const char c : name) result += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return result;
}

std::string token_key_name(std::uint64_t id) { return fmt::format("{}{:016x}", kTokenKeys, id); }

std::string name_of(const pb::AccessRecord& record) {
  const pb::Entity& entity = record.entity();
  switch (record.body_case()) {
    case pb::AccessRecord::kOptions: return std::string{kOptions};
    case pb::AccessRecord::kAccount: return std::string{kAccounts} + record.account().id();
    case pb::AccessRecord::kEntity:
      return entity_name(entity.kind(), entity.account(), entity.name());
    case pb::AccessRecord::kKey: return std::string{kKeys} + record.key().id();
    case pb::AccessRecord::kTokenKey: return token_key_name(record.token_key().id());
    case pb::AccessRecord::kRevoked:
      return fmt::format("{}{}/{:016x}", kRevokedSecrets, record.revoked().key(),
                         record.revoked().id());
    case pb::AccessRecord::BODY_NOT_SET: break;
  }
  return {};
}

std::string aws_policy_id(std::string_view name) { return fmt::format("ANPA_{}", name); }

pb::Entity implicit_user(const pb::AccessKey& key,
                         const std::function<bool(const std::string&)>& exists) {
  const std::string hash = digest::sha256(fmt::format("{} {}", key.id(), key.created_ms()));
  const std::string name = "key-" + key.id().substr(0, 52);  // names have at most 64 characters
  pb::Entity user;
  user.set_id(fmt::format("AIDA{:017X}", Decoder{as_bytes(hash)}.be<std::uint64_t>()));
  user.set_account(key.account());
  user.set_name(name);
  for (int suffix = 2; exists(entity_name(user.kind(), user.account(), user.name())); ++suffix)
    user.set_name(fmt::format("{}-{}", name, suffix));
  user.set_path("/");
  user.set_created_ms(key.created_ms());
  user.add_attached_policies(aws_policy_id("AmazonS3FullAccess"));
  user.set_is_implicit(true);
  return user;
}

std::optional<pb::AccessKey> decode_key_setting(std::string_view id, std::string_view value) {
  Decoder decoder{as_bytes(value)};
  const auto version = decoder.le<std::uint8_t>();
  const auto enabled = decoder.le<std::uint8_t>();
  pb::AccessKey key;
  key.set_id(std::string{id});
  key.set_is_enabled(enabled == 1);
  key.set_secret(std::string{decoder.string()});
  if (version >= 2) {
    key.set_created_ms(static_cast<std::int64_t>(decoder.le<std::uint64_t>()));
    key.set_changed_ms(static_cast<std::int64_t>(decoder.le<std::uint64_t>()));
    key.set_description(std::string{decoder.string()});
  }
  if (!decoder.finished() || version < 1 || version > kKeySettingVersion || enabled > 1)
    return std::nullopt;
  return key;
}

std::vector<pb::AccessRecord> initial_records(const std::string& account_id,
                                              const KeySettings& settings, std::int64_t now_ms) {
  std::vector<pb::AccessRecord> records(2);
  records[0].mutable_options()->set_first_account(account_id);
  pb::Account& account = *records[1].mutable_account();
  account.set_id(account_id);
  account.set_name("root");
  account.set_canonical_id(to_hex(as_bytes(digest::sha256("predastore account root"))));
  account.set_created_ms(now_ms);

  std::set<std::string> users;
  for (const auto& [id, value] : settings) {
    std::optional<pb::AccessKey> key = decode_key_setting(id, value);
    if (!key) continue;
    key->set_account(account_id);
    pb::Entity user =
        implicit_user(*key, [&](const std::string& name) { return !users.insert(name).second; });
    key->set_user(user.id());
    *records.emplace_back().mutable_entity() = std::move(user);
    *records.emplace_back().mutable_key() = *std::move(key);
  }
  return records;
}

}  // namespace predastore::meta::access_records
