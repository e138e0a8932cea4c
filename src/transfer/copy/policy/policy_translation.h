#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

// Translates MinIO's policies, whose syntax is AWS's but whose meaning is not. The result never
// grants more than the source did: an Allow that cannot be translated is dropped, and a Deny that
// cannot be translated is widened until it can. docs/reference/minio.md has the rules.
namespace predastore::copy {

struct PolicyChange {
  std::string detail;           // such as "statement 2: added s3:GetObjectVersion, ..."
  bool is_restriction = false;  // a request that MinIO allowed may be denied here
};

struct PolicyTranslation {
  std::string document{};  // accepted by parse_policy; empty if no statement remains
  std::vector<PolicyChange> changes{};
  // A Deny had no equivalent. `document` has a wider one, so it is still safe to use.
  bool has_untranslated_deny = false;
  bool has_untranslated_allow = false;  // access to S3 was dropped for lack of an equivalent
  bool uses_user_name = false;
  bool allows_only_version_listing = false;  // a statement does, without s3:ListBucket
  std::string first_untranslated{};          // the statement and its problem
};

struct IdentityPolicyOptions {
  std::string_view user_name_key = "aws:username";  // the key that has the user's MinIO name
  // MinIO lists versions for a service account if its policy and its parent's allow the same one of
  // s3:ListBucket and s3:ListBucketVersions. Set this for the policy of a service account if either
  // side has allows_only_version_listing.
  bool needs_both_list_actions = false;
};

struct BucketRename {
  std::string source;
  std::string local;
};

// Errors of both: InvalidArgument if the text is not a policy, NoSpace if the text or the result is
// too large.
Result<PolicyTranslation> translate_identity_policy(std::string_view text,
                                                    const IdentityPolicyOptions& options = {});
// MinIO applies a bucket policy only to anonymous requests, and so does the result. If
// Policy::is_public() holds for it, the bucket's public access block must be lifted.
Result<PolicyTranslation> translate_bucket_policy(std::string_view text,
                                                  const BucketRename& bucket);

}  // namespace predastore::copy
