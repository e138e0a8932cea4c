#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

// `bucket` and `objects` are names, or prefixes that end with `*`.
struct KeyScope {
  std::string bucket{};
  std::string objects{};
  bool can_list = false;
  bool can_read = false;
  bool can_upload = false;
  bool can_delete = false;
};
BOOST_DESCRIBE_STRUCT(KeyScope, (), (bucket, objects, can_list, can_read, can_upload, can_delete))

// What an enabled key may do according to its policy, its user's policies, groups and boundary, and
// the bucket policies that name its user. It omits what is public, and the roles that it may
// assume.
struct KeyAccess {
  std::string summary{};  // Such as `read logs; read-write photos`, or `no access`.
  std::vector<KeyScope> scopes{};
  // A Deny, a condition or a pattern such as `*.jpg` can allow more or less than `scopes`.
  bool has_custom_rules = false;
  bool may_administer = false;      // Its policies allow an action outside S3.
  bool is_limited_by_user = false;  // Its user lacks something that its key policy allows.
};
BOOST_DESCRIBE_STRUCT(KeyAccess, (),
                      (summary, scopes, has_custom_rules, may_administer, is_limited_by_user))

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
  std::optional<bool> user_generated{};  // True if `user` was generated for a key.
  // Only in lists and after a change of permissions. Absent if it was not determined in time.
  std::optional<KeyAccess> access{};
};
BOOST_DESCRIBE_STRUCT(Key, (),
                      (access_key_id, enabled, created_ms, secret_changed_ms, description, account,
                       user, expires_ms, has_policy, standby, copied, created_by, derived_from,
                       policy, owner_disabled, last_used_ms, user_generated, access))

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
  // The request fails with 409 unless the key has this policy at the commit. Empty is no policy.
  std::optional<std::string> if_policy{};
  std::optional<bool> dry_run{};  // Reports the result without storing it.
};
BOOST_DESCRIBE_STRUCT(KeyPermissions, (), (policy, if_policy, dry_run))

struct ChangedKey : Key {
  // The other keys of its generated user, if the change applies to that user.
  std::vector<Key> other_keys{};
};
BOOST_DESCRIBE_STRUCT(ChangedKey, (Key), (other_keys))

// An absent field has the value of the original. The new key has the same owner, except that
// another policy for a key of a generated or root user gets a new generated user.
struct CopyKey {
  std::optional<std::string> description{};
  std::optional<std::string> policy{};       // Empty is no limit.
  std::optional<std::int64_t> expires_ms{};  // Since 1970; 0 is never.
};
BOOST_DESCRIBE_STRUCT(CopyKey, (), (description, policy, expires_ms))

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
inline constexpr Endpoint<Empty, KeyList> kListDerivedKeys{"GET", "/v1/derived-keys"};
inline constexpr Endpoint<CreateKey, KeyWithSecret> kCreateKey{"POST", "/v1/keys"};
inline constexpr Endpoint<CopyKey, KeyWithSecret> kCopyKey{"POST", "/v1/keys/{id}/copy"};
inline constexpr Endpoint<ImportKey, Key> kImportKey{"PUT", "/v1/keys/{id}"};
inline constexpr Endpoint<Empty, Empty> kRemoveKey{"DELETE", "/v1/keys/{id}"};
inline constexpr Endpoint<KeyPermissions, ChangedKey> kSetKeyPermissions{
    "POST", "/v1/keys/{id}/permissions"};
inline constexpr Endpoint<Empty, Key> kEnableKey{"POST", "/v1/keys/{id}/enable"};
inline constexpr Endpoint<Empty, Key> kDisableKey{"POST", "/v1/keys/{id}/disable"};
inline constexpr Endpoint<Empty, KeyWithSecret> kRotateKey{"POST", "/v1/keys/{id}/rotate"};

}  // namespace predastore::admin::api
