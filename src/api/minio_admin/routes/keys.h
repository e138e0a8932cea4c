#pragma once

#include <map>
#include <string>
#include <string_view>

#include "minio_admin/call.h"

// The access keys behind MinIO's users and service accounts. A user's own key has the user's name
// as its id. Its other keys are its service accounts.
namespace predastore::minio_admin {

// Null unless the key belongs to the caller's account.
const pb::AccessKey* find_key(const Call& call, std::string_view id);
// The keys of the caller's account by the id of their user, which is empty for root.
std::map<std::string, Records> keys_by_user(const Call& call);

// A key of root that was not created as a service account. No route changes it.
bool is_root_key(const pb::AccessKey* key);
Error root_key_is_protected(std::string_view id);
bool is_user_enabled(const Entity& user, const Records& keys);

// `owner` names the user for IAM, and is empty for root. The key inherits the caller's limits.
Result<const Record*> add_key(const Call& call, const Arguments& owner, pb::AccessKey key);
// IAM cannot change the secret, policy or expiry of a key. The caller must therefore be allowed to
// delete the key, and to create `changed` in its place.
Result<void> authorize_replacement(const Call& call, const Arguments& owner,
                                   const pb::AccessKey& changed);
// As access::update_key, but keeps the fields of MinIO's admin API.
Result<void> store_key(const Call& call, const pb::AccessKey& key);

}  // namespace predastore::minio_admin
