#include "copy/policy/minio_actions.h"

#include <algorithm>
#include <array>

namespace predastore::copy {
namespace {

constexpr auto kActionMappings = std::to_array<ActionMapping>({
    {"s3:ListAllMyBuckets", ActionTarget::service},
    {"s3:CreateBucket", ActionTarget::bucket},
    {"s3:DeleteBucket", ActionTarget::bucket},
    {"s3:ListBucket", ActionTarget::bucket},
    {"s3:ListBucketVersions", ActionTarget::bucket},
    {"s3:ListBucketMultipartUploads", ActionTarget::bucket},
    {"s3:GetBucketLocation", ActionTarget::bucket},
    {"s3:GetBucketPolicy", ActionTarget::bucket},
    {"s3:PutBucketPolicy", ActionTarget::bucket},
    {"s3:DeleteBucketPolicy", ActionTarget::bucket},
    {"s3:GetBucketPolicyStatus", ActionTarget::bucket},
    {"s3:GetBucketTagging", ActionTarget::bucket},
    {"s3:PutBucketTagging", ActionTarget::bucket},
    {"s3:GetBucketVersioning", ActionTarget::bucket},
    {"s3:PutBucketVersioning", ActionTarget::bucket},
    {"s3:GetBucketObjectLockConfiguration", ActionTarget::bucket},
    {"s3:PutBucketObjectLockConfiguration", ActionTarget::bucket},
    {"s3:GetEncryptionConfiguration", ActionTarget::bucket},
    {"s3:PutEncryptionConfiguration", ActionTarget::bucket},
    {"s3:GetLifecycleConfiguration", ActionTarget::bucket},
    {"s3:PutLifecycleConfiguration", ActionTarget::bucket},
    {"s3:GetBucketNotification", ActionTarget::bucket},
    {"s3:PutBucketNotification", ActionTarget::bucket},
    {"s3:ListenBucketNotification", ActionTarget::bucket},
    {"s3:GetReplicationConfiguration", ActionTarget::bucket},
    {"s3:PutReplicationConfiguration", ActionTarget::bucket},
    {"s3:GetBucketCORS", ActionTarget::bucket, "s3:GetBucketCors"},
    {"s3:PutBucketCORS", ActionTarget::bucket, "s3:PutBucketCors"},
    {"s3:GetBucketAcl", ActionTarget::bucket, "s3:GetBucketPolicy"},
    {"s3:GetBucketLogging", ActionTarget::bucket, "s3:GetBucketPolicy"},
    {"s3:GetBucketRequestPayment", ActionTarget::bucket, "s3:GetBucketPolicy"},
    {"s3:GetBucketWebsite", ActionTarget::bucket, "s3:GetBucketPolicy"},
    {"s3:GetAccelerateConfiguration", ActionTarget::bucket, "s3:GetBucketPolicy"},
    {"s3:GetObject", ActionTarget::object},
    {"s3:PutObject", ActionTarget::object},
    {"s3:DeleteObject", ActionTarget::object},
    {"s3:AbortMultipartUpload", ActionTarget::object},
    {"s3:ListMultipartUploadParts", ActionTarget::object},
    {"s3:GetObjectTagging", ActionTarget::object},
    {"s3:PutObjectTagging", ActionTarget::object},
    {"s3:DeleteObjectTagging", ActionTarget::object},
    {"s3:GetObjectRetention", ActionTarget::object},
    {"s3:PutObjectRetention", ActionTarget::object},
    {"s3:GetObjectLegalHold", ActionTarget::object},
    {"s3:PutObjectLegalHold", ActionTarget::object},
    {"s3:BypassGovernanceRetention", ActionTarget::object},
    {"s3:RestoreObject", ActionTarget::object},
    {"s3:GetObjectVersion", ActionTarget::object, "s3:GetObject"},
    {"s3:DeleteObjectVersion", ActionTarget::object, "s3:DeleteObject"},
    {"s3:GetObjectVersionTagging", ActionTarget::object, "s3:GetObjectTagging"},
    {"s3:PutObjectVersionTagging", ActionTarget::object, "s3:PutObjectTagging"},
    {"s3:DeleteObjectVersionTagging", ActionTarget::object, "s3:DeleteObjectTagging"},
    {"s3:GetObjectAcl", ActionTarget::object_by_bucket, "s3:GetBucketPolicy"},
    {"s3:GetObjectVersionAcl", ActionTarget::object_by_bucket, "s3:GetBucketPolicy"},
});

}  // namespace

std::span<const ActionMapping> action_mappings() { return kActionMappings; }

bool covers_action(const MinioStatement& statement, std::string_view action) {
  const auto matches = [&](const std::string& pattern) {
    return matches_wildcards(pattern, action) ||
           (pattern == "s3:GetObjectVersion" && action == "s3:GetObject");
  };
  return std::ranges::any_of(statement.actions, matches) != statement.is_not_action;
}

}  // namespace predastore::copy
