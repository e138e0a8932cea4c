#pragma once

#include <string>
#include <string_view>

#include "access/bucket/bucket_access.h"
#include "access/decision.h"

namespace predastore::access {

// One S3 action on one resource.
struct BucketAction {
  std::string_view action;  // "s3:GetObject"
  const BucketAccess& bucket;
  std::string_view key{};                 // empty: the bucket itself
  const StoredHeaders* object = nullptr;  // null: private, and owned by the bucket's owner
  bool is_for_new_object = false;         // sets the tags or ACL of an object that is being written

  // The ARN. A bucket without a name stands for its owner's account.
  std::string resource() const;
  // Whether the owner and ACL of the object affect the decision.
  bool uses_object_acl() const;
};

// Evaluates the caller's policies, the bucket policy, ACLs and the public access block. `context`
// supplies the request's condition keys; those of the identity and the resource are added. Pure.
// The result refers to the policies of `identity` and of the bucket.
policy::Decision decide(const AccessState& state, const Identity& identity,
                        const BucketAction& request, const policy::Context& context);

// False if the bucket allows `action` to no caller outside its account, whatever the key.
bool may_allow_other_accounts(const BucketAccess& bucket, std::string_view action);

}  // namespace predastore::access
