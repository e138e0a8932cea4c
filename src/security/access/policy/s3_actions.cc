#include "access/policy/s3_actions.h"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "access/policy/pattern.h"

namespace predastore::access::policy {
namespace {

// clang-format off
constexpr auto kWithGetAndPut = std::to_array<std::string_view>({
    "AccelerateConfiguration", "AnalyticsConfiguration", "BucketAbac", "BucketAcl", "BucketCORS",
    "BucketLogging", "BucketNotification", "BucketObjectLockConfiguration",
    "BucketOwnershipControls", "BucketPolicy", "BucketPublicAccessBlock", "BucketRequestPayment",
    "BucketTagging", "BucketVersioning", "BucketWebsite", "EncryptionConfiguration",
    "IntelligentTieringConfiguration", "InventoryConfiguration", "LifecycleConfiguration",
    "MetricsConfiguration", "Object", "ObjectAcl", "ObjectLegalHold", "ObjectRetention",
    "ObjectTagging", "ObjectVersionAcl", "ObjectVersionTagging", "ReplicationConfiguration",
});
constexpr auto kOtherActions = std::to_array<std::string_view>({
    "AbortMultipartUpload", "BypassGovernanceRetention", "CreateBucket",
    "CreateBucketMetadataTableConfiguration", "DeleteBucket",
    "DeleteBucketMetadataTableConfiguration", "DeleteBucketPolicy", "DeleteBucketWebsite",
    "DeleteObject", "DeleteObjectAnnotation", "DeleteObjectTagging", "DeleteObjectVersion",
    "DeleteObjectVersionTagging", "GetBucketDefaultStorageClass", "GetBucketLocation",
    "GetBucketMetadataTableConfiguration", "GetBucketPolicyStatus", "GetObjectAnnotation",
    "GetObjectAttributes", "GetObjectTorrent", "GetObjectVersion", "GetObjectVersionAttributes",
    "GetObjectVersionForReplication", "GetObjectVersionTorrent", "InitiateReplication",
    "ListAllMyBuckets", "ListBucket", "ListBucketMultipartUploads", "ListBucketVersions",
    "ListMultipartUploadParts", "ListObjectAnnotations", "ListTagsForResource",
    "ObjectOwnerOverrideToBucketOwner", "PauseReplication", "PutBucketDefaultStorageClass",
    "PutObjectAnnotation", "ReplicateDelete", "ReplicateObject", "ReplicateTags", "RestoreObject",
    "TagResource", "UntagResource", "UpdateBucketMetadataAnnotationTableConfiguration",
    "UpdateBucketMetadataInventoryTableConfiguration",
    "UpdateBucketMetadataJournalTableConfiguration", "UpdateObjectEncryption",
});
// clang-format on

std::vector<std::string> folded_s3_actions() {
  std::vector<std::string> actions = s3_action_names();
  for (std::string& action : actions) action = fold_case(action);
  return actions;
}

}  // namespace

std::vector<std::string> s3_action_names() {
  std::vector<std::string> actions{"predastore:ListChanges", "s3:ListenBucketNotification"};
  for (const std::string_view name : kOtherActions)
    actions.push_back(std::string{"s3:"}.append(name));
  for (const std::string_view name : kWithGetAndPut) {
    actions.push_back(std::string{"s3:Get"}.append(name));
    actions.push_back(std::string{"s3:Put"}.append(name));
  }
  return actions;
}

bool applies_to_objects(std::string_view action) {
  const auto has = [action](std::string_view part) { return action.find(part) != action.npos; };
  if (has("Replicate") || has("InitiateReplication") || has("OwnerOverride")) return true;
  return !has("Bucket") && (has("Object") || has("MultipartUpload") || has("Governance"));
}

bool matches_s3_action(std::string_view action) {
  static const std::vector<std::string> kActions = folded_s3_actions();
  const Pattern pattern = Pattern::glob(fold_case(action));
  const MapContext no_keys;
  MatchState state{no_keys};
  return std::ranges::any_of(
      kActions, [&](const std::string& known) { return pattern.matches(known, state); });
}

}  // namespace predastore::access::policy
