#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct Key {
  std::string access_key_id{};
  bool enabled = false;
  std::int64_t created_ms = 0;  // Since 1970; 0 if unknown.
  std::int64_t secret_changed_ms = 0;
  std::string description{};
  // The account's name. This and the following fields describe listed and new keys.
  std::optional<std::string> account{};
  std::optional<std::string> user{};  // Absent for a key of the root user.
  std::optional<std::int64_t> expires_ms{};
  std::optional<bool> has_policy{};  // Whether a key policy limits the owner's permissions.
  std::optional<bool> standby{};     // True for a standby key, which reads all secrets.
  std::optional<bool> copied{};      // True for a key of the standby's source, until the promotion.
  std::optional<std::string> created_by{};  // An ARN, or the holder of a certificate.
  // The ids of the keys, users, roles and providers that led to its creation.
  std::optional<std::vector<std::string>> derived_from{};
  std::optional<std::string> policy{};  // The key policy, if `has_policy` is true.
  // True if its user or account is disabled, or its user must sign in again.
  std::optional<bool> owner_disabled{};
  // The last authenticated request, since 1970. Only in lists, and absent if none is recorded.
  // Requests to other nodes are included up to an hour late.
  std::optional<std::int64_t> last_used_ms{};
};
BOOST_DESCRIBE_STRUCT(Key, (),
                      (access_key_id, enabled, created_ms, secret_changed_ms, description, account,
                       user, expires_ms, has_policy, standby, copied, created_by, derived_from,
                       policy, owner_disabled, last_used_ms))

struct KeyWithSecret : Key {
  std::string secret_access_key{};  // No other response contains the secret.
};
BOOST_DESCRIBE_STRUCT(KeyWithSecret, (Key), (secret_access_key))

struct KeyList {
  std::vector<Key> keys{};  // Sorted by id.
};
BOOST_DESCRIBE_STRUCT(KeyList, (), (keys))

// Without `user` and `root`, the owner is a new user `key-ID` with the S3 permissions of `policy`,
// or else with all of them.
struct CreateKey {
  std::optional<std::string> description{};  // At most 256 bytes.
  std::optional<std::string> account{};      // A name or id; the first account by default.
  std::optional<std::string> user{};
  std::optional<bool> root{};
  std::optional<std::string> policy{};       // A document that limits the owner's permissions.
  std::optional<std::int64_t> expires_ms{};  // Since 1970; 0 is never.
};
BOOST_DESCRIBE_STRUCT(CreateKey, (), (description, account, user, root, policy, expires_ms))

struct ImportKey : CreateKey {
  std::string secret_access_key{};  // Required. 8 to 256 bytes.
  std::optional<bool> enabled{};
};
BOOST_DESCRIBE_STRUCT(ImportKey, (CreateKey), (secret_access_key, enabled))

struct KeyPermissions {
  std::string policy{};  // Required. The JSON document.
};
BOOST_DESCRIBE_STRUCT(KeyPermissions, (), (policy))

// Specify exactly one of `key`, `user` and `role`.
struct Revocation {
  std::optional<std::string> key{};      // The id of a key to disable.
  std::optional<std::string> user{};     // A user to remove.
  std::optional<std::string> role{};     // A role whose current sessions to revoke.
  std::optional<std::string> account{};  // Of the user or role; the first account by default.
  std::optional<bool> keep_user{};       // Disables `user` instead of removing it.
};
BOOST_DESCRIBE_STRUCT(Revocation, (), (key, user, role, account, keep_user))

inline constexpr Endpoint<Revocation, KeyList> kRevokeDerived{"POST", "/v1/revocations"};
inline constexpr Endpoint<Empty, KeyList> kListKeys{"GET", "/v1/keys"};
inline constexpr Endpoint<CreateKey, KeyWithSecret> kCreateKey{"POST", "/v1/keys"};
inline constexpr Endpoint<ImportKey, Key> kImportKey{"PUT", "/v1/keys/{id}"};
inline constexpr Endpoint<Empty, Empty> kRemoveKey{"DELETE", "/v1/keys/{id}"};
inline constexpr Endpoint<KeyPermissions, Key> kSetKeyPermissions{"POST",
                                                                  "/v1/keys/{id}/permissions"};
inline constexpr Endpoint<Empty, Key> kEnableKey{"POST", "/v1/keys/{id}/enable"};
inline constexpr Endpoint<Empty, Key> kDisableKey{"POST", "/v1/keys/{id}/disable"};
inline constexpr Endpoint<Empty, KeyWithSecret> kRotateKey{"POST", "/v1/keys/{id}/rotate"};

}  // namespace predastore::admin::api
