#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "access/bucket/bucket_access.h"
#include "access/identity/record.h"
#include "admin/api/keys.h"

namespace predastore::admin {

struct Call;

// The access settings of all buckets, and the principals that their policies name. Immutable.
class BucketPolicies {
 public:
  explicit BucketPolicies(std::span<const access::BucketAccessPtr> buckets);

  const access::BucketAccess* find(std::string_view name) const;
  // The buckets whose policy names the user or role with this unique id. Sorted by name.
  std::span<const access::BucketAccess* const> naming(std::string_view principal_id) const;
  // The buckets whose policy has a Deny that is not confined to named users and roles.
  std::span<const access::BucketAccess* const> denying() const { return denying_; }
  // The buckets whose policy grants access to every caller with certain attributes, such as a name
  // or an IP address.
  std::span<const access::BucketAccess* const> selecting() const { return selecting_; }
  // The bucket as if each condition on the request, such as on its IP address, favored the caller.
  // Null if its policy has no such condition.
  const access::BucketAccess* find_most_permissive(std::string_view name) const;

 private:
  std::map<std::string_view, access::BucketAccessPtr> by_name_;  // the keys point into the values
  std::map<std::string_view, std::vector<const access::BucketAccess*>> by_principal_;
  std::vector<const access::BucketAccess*> denying_;
  std::vector<const access::BucketAccess*> selecting_;
  std::map<std::string_view, access::BucketAccessPtr> most_permissive_;
};

Task<Result<BucketPolicies>> load_bucket_policies(const Call& call);

// What the key may do while it is enabled. Policies only suggest the scopes, and access::decide()
// confirms each right. Pure.
api::KeyAccess describe_key_access(const access::AccessState& state, const access::Record& key,
                                   const BucketPolicies& buckets);

// Conflict if the key's generated user has restrictions that a new generated user would lack.
Result<void> check_user_is_replaceable(const access::AccessState& state,
                                       const access::pb::AccessKey& key,
                                       const BucketPolicies& buckets);

// Sets `access` of keys that exist in `state`. It stays absent if that fails or takes too long,
// because an operator must always be able to list keys.
Task<void> add_key_access(const Call& call, const access::AccessState& state,
                          std::span<api::Key> keys);

}  // namespace predastore::admin
