#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "meta/access.pb.h"

// Names of access records, and the records that a cluster starts with. Apply uses these functions,
// so their results never change.
namespace predastore::meta::access_records {

inline constexpr std::string_view kOptions = "options";
inline constexpr std::string_view kAccounts = "account/";
inline constexpr std::string_view kKeys = "key/";
inline constexpr std::string_view kTokenKeys = "token/";
inline constexpr std::string_view kRevokedSecrets = "revoked/";
inline constexpr std::size_t kRevokedSecretBytes = 64;

// As in ARNs: "user", "group", "role", "policy" or "oidc-provider".
std::string_view kind_name(pb::Entity::Kind kind);
// Entity names are case-insensitive. An empty name gives the prefix of all such entities.
std::string entity_name(pb::Entity::Kind kind, std::string_view account, std::string_view name);
std::string token_key_name(std::uint64_t id);
// Empty for a record of an unknown type.
std::string name_of(const pb::AccessRecord& record);

// The id of the managed policy arn:aws:iam::aws:policy/NAME.
std::string aws_policy_id(std::string_view name);

// A user "key-ID" with AmazonS3FullAccess. Its name gets a suffix while `exists(record name)`.
pb::Entity implicit_user(const pb::AccessKey& key,
                         const std::function<bool(const std::string&)>& exists);

// Below feature level 7, a key is stored as the setting "access_key/ID".
std::optional<pb::AccessKey> decode_key_setting(std::string_view id, std::string_view value);

using KeySettings = std::vector<std::pair<std::string, std::string>>;  // ids and values
// The options, the first account, and a key with an implicit user for each readable setting.
std::vector<pb::AccessRecord> initial_records(const std::string& account_id,
                                              const KeySettings& settings, std::int64_t now_ms);

}  // namespace predastore::meta::access_records
