#include <array>

#include "s3/operation.h"

namespace predastore::s3 {

// Defined in s3/operations, and reachable only through this table.
Handler abort_multipart_upload, complete_multipart_upload, copy_object, create_bucket,
    create_multipart_upload, delete_account_access_block, delete_bucket, delete_object,
    delete_object_tagging, delete_objects, delete_setting, get_account_access_block, get_bucket_acl,
    get_bucket_location, get_bucket_policy, get_bucket_policy_status, get_object, get_object_acl,
    get_object_attributes, get_object_tagging, get_setting, get_unset_setting, head_bucket,
    head_object, list_buckets, list_multipart_uploads, list_object_versions, list_objects,
    list_parts, list_tags_for_resource, post_object, put_account_access_block, put_bucket_acl,
    put_bucket_policy, put_object, put_object_acl, put_object_tagging, put_setting, rename_object,
    tag_resource, untag_resource, upload_part, upload_part_copy;
Handler get_bucket_versioning, get_object_legal_hold, get_object_lock_configuration,
    get_object_retention, put_bucket_versioning, put_object_legal_hold,
    put_object_lock_configuration, put_object_retention;
Handler delete_bucket_lifecycle, get_bucket_lifecycle, put_bucket_lifecycle;
Handler delete_bucket_encryption, get_bucket_encryption, put_bucket_encryption;
Handler delete_bucket_replication, get_bucket_replication, put_bucket_replication;
Handler get_bucket_notification, list_changes, listen_bucket_notification, put_bucket_notification;
Handler read_for_standby;

namespace {

using enum Level;

constexpr std::string_view kReadParameters =
    "partNumber versionId response-cache-control response-content-disposition "
    "response-content-encoding response-content-language response-content-type response-expires";

constexpr auto kTable = std::to_array<OperationInfo>({
    // The service.
    {"ListBuckets", list_buckets, "s3:ListAllMyBuckets", "GET", service, "", "", "",
     "max-buckets continuation-token prefix bucket-region"},
    {"ListDirectoryBuckets", nullptr, "s3:ListAllMyBuckets", "GET", service,
     "max-directory-buckets"},
    OperationInfo{"ReadForStandby", read_for_standby, "predastore:ReadForStandby", "GET", service,
                  "predastore-standby", "", "",
                  "after unless buckets bucket incarnation era sequence since position"}
        .since(feature::kStandby),

    // Buckets.
    {"CreateBucket", create_bucket, "s3:CreateBucket", "PUT", bucket},
    {"DeleteBucket", delete_bucket, "s3:DeleteBucket", "DELETE", bucket},
    {"HeadBucket", head_bucket, "s3:ListBucket", "HEAD", bucket},
    {"GetBucketLocation", get_bucket_location, "s3:GetBucketLocation", "GET", bucket, "location"},
    {"ListObjects", list_objects, "s3:ListBucket", "GET", bucket, "", "", "",
     "prefix delimiter marker max-keys encoding-type"},
    {"ListObjectsV2", list_objects, "s3:ListBucket", "GET", bucket, "list-type=2", "", "",
     "prefix delimiter continuation-token start-after max-keys encoding-type fetch-owner"},
    {"ListMultipartUploads", list_multipart_uploads, "s3:ListBucketMultipartUploads", "GET", bucket,
     "uploads", "", "", "prefix delimiter key-marker upload-id-marker max-uploads encoding-type"},
    {"DeleteObjects", delete_objects, "s3:DeleteObject", "POST", bucket, "delete"},
    {"ListObjectVersions", list_object_versions, "s3:ListBucketVersions", "GET", bucket, "versions",
     "", "", "prefix delimiter key-marker version-id-marker max-keys encoding-type"},
    {"PostObject", post_object, "s3:PutObject", "POST", bucket},
    {"CreateSession", nullptr, "s3:ListBucket", "GET", bucket, "session"},
    {"GetBucketAbac", get_unset_setting, "s3:GetBucketAbac", "GET", bucket, "abac"},
    {"PutBucketAbac", nullptr, "s3:PutBucketAbac", "PUT", bucket, "abac"},
    {"GetBucketAccelerateConfiguration", get_setting, "s3:GetAccelerateConfiguration", "GET",
     bucket, "accelerate"},
    {"PutBucketAccelerateConfiguration", put_setting, "s3:PutAccelerateConfiguration", "PUT",
     bucket, "accelerate"},
    {"GetBucketAcl", get_bucket_acl, "s3:GetBucketAcl", "GET", bucket, "acl"},
    OperationInfo{"PutBucketAcl", put_bucket_acl, "s3:PutBucketAcl", "PUT", bucket, "acl"}.since(
        feature::kAccessControl),
    {"ListBucketAnalyticsConfigurations", get_unset_setting, "s3:GetAnalyticsConfiguration", "GET",
     bucket, "analytics"},
    {"GetBucketAnalyticsConfiguration", get_unset_setting, "s3:GetAnalyticsConfiguration", "GET",
     bucket, "analytics", "id"},
    {"PutBucketAnalyticsConfiguration", nullptr, "s3:PutAnalyticsConfiguration", "PUT", bucket,
     "analytics", "id"},
    {"DeleteBucketAnalyticsConfiguration", nullptr, "s3:PutAnalyticsConfiguration", "DELETE",
     bucket, "analytics", "id"},
    {"GetBucketDefaultStorageClass", get_unset_setting, "s3:GetBucketDefaultStorageClass", "GET",
     bucket, "default-storage-class"},
    {"PutBucketDefaultStorageClass", nullptr, "s3:PutBucketDefaultStorageClass", "PUT", bucket,
     "default-storage-class"},
    {"GetBucketCors", get_setting, "s3:GetBucketCORS", "GET", bucket, "cors"},
    {"PutBucketCors", put_setting, "s3:PutBucketCORS", "PUT", bucket, "cors"},
    {"DeleteBucketCors", delete_setting, "s3:PutBucketCORS", "DELETE", bucket, "cors"},
    {"GetBucketEncryption", get_bucket_encryption, "s3:GetEncryptionConfiguration", "GET", bucket,
     "encryption"},
    OperationInfo{"PutBucketEncryption", put_bucket_encryption, "s3:PutEncryptionConfiguration",
                  "PUT", bucket, "encryption"}
        .since(feature::kEncryption),
    OperationInfo{"DeleteBucketEncryption", delete_bucket_encryption,
                  "s3:PutEncryptionConfiguration", "DELETE", bucket, "encryption"}
        .since(feature::kEncryption),
    {"ListBucketIntelligentTieringConfigurations", get_unset_setting,
     "s3:GetIntelligentTieringConfiguration", "GET", bucket, "intelligent-tiering"},
    {"GetBucketIntelligentTieringConfiguration", get_unset_setting,
     "s3:GetIntelligentTieringConfiguration", "GET", bucket, "intelligent-tiering", "id"},
    {"PutBucketIntelligentTieringConfiguration", nullptr, "s3:PutIntelligentTieringConfiguration",
     "PUT", bucket, "intelligent-tiering", "id"},
    {"DeleteBucketIntelligentTieringConfiguration", nullptr,
     "s3:PutIntelligentTieringConfiguration", "DELETE", bucket, "intelligent-tiering", "id"},
    {"ListBucketInventoryConfigurations", get_unset_setting, "s3:GetInventoryConfiguration", "GET",
     bucket, "inventory"},
    {"GetBucketInventoryConfiguration", get_unset_setting, "s3:GetInventoryConfiguration", "GET",
     bucket, "inventory", "id"},
    {"PutBucketInventoryConfiguration", nullptr, "s3:PutInventoryConfiguration", "PUT", bucket,
     "inventory", "id"},
    {"DeleteBucketInventoryConfiguration", nullptr, "s3:PutInventoryConfiguration", "DELETE",
     bucket, "inventory", "id"},
    {"GetBucketLifecycleConfiguration", get_bucket_lifecycle, "s3:GetLifecycleConfiguration", "GET",
     bucket, "lifecycle"},
    OperationInfo{"PutBucketLifecycleConfiguration", put_bucket_lifecycle,
                  "s3:PutLifecycleConfiguration", "PUT", bucket, "lifecycle"}
        .since(feature::kLifecycle),
    OperationInfo{"DeleteBucketLifecycle", delete_bucket_lifecycle, "s3:PutLifecycleConfiguration",
                  "DELETE", bucket, "lifecycle"}
        .since(feature::kLifecycle),
    {"GetBucketLogging", get_setting, "s3:GetBucketLogging", "GET", bucket, "logging"},
    {"PutBucketLogging", put_setting, "s3:PutBucketLogging", "PUT", bucket, "logging"},
    {"CreateBucketMetadataConfiguration", nullptr, "s3:CreateBucketMetadataTableConfiguration",
     "POST", bucket, "metadataConfiguration"},
    {"GetBucketMetadataConfiguration", get_unset_setting, "s3:GetBucketMetadataTableConfiguration",
     "GET", bucket, "metadataConfiguration"},
    {"DeleteBucketMetadataConfiguration", nullptr, "s3:DeleteBucketMetadataTableConfiguration",
     "DELETE", bucket, "metadataConfiguration"},
    {"UpdateBucketMetadataAnnotationTableConfiguration", nullptr,
     "s3:UpdateBucketMetadataAnnotationTableConfiguration", "PUT", bucket,
     "metadataAnnotationTable"},
    {"UpdateBucketMetadataInventoryTableConfiguration", nullptr,
     "s3:UpdateBucketMetadataInventoryTableConfiguration", "PUT", bucket, "metadataInventoryTable"},
    {"UpdateBucketMetadataJournalTableConfiguration", nullptr,
     "s3:UpdateBucketMetadataJournalTableConfiguration", "PUT", bucket, "metadataJournalTable"},
    {"CreateBucketMetadataTableConfiguration", nullptr, "s3:CreateBucketMetadataTableConfiguration",
     "POST", bucket, "metadataTable"},
    {"GetBucketMetadataTableConfiguration", get_unset_setting,
     "s3:GetBucketMetadataTableConfiguration", "GET", bucket, "metadataTable"},
    {"DeleteBucketMetadataTableConfiguration", nullptr, "s3:DeleteBucketMetadataTableConfiguration",
     "DELETE", bucket, "metadataTable"},
    {"ListBucketMetricsConfigurations", get_unset_setting, "s3:GetMetricsConfiguration", "GET",
     bucket, "metrics"},
    {"GetBucketMetricsConfiguration", get_unset_setting, "s3:GetMetricsConfiguration", "GET",
     bucket, "metrics", "id"},
    {"PutBucketMetricsConfiguration", nullptr, "s3:PutMetricsConfiguration", "PUT", bucket,
     "metrics", "id"},
    {"DeleteBucketMetricsConfiguration", nullptr, "s3:PutMetricsConfiguration", "DELETE", bucket,
     "metrics", "id"},
    {"GetBucketNotificationConfiguration", get_bucket_notification, "s3:GetBucketNotification",
     "GET", bucket, "notification"},
    OperationInfo{"PutBucketNotificationConfiguration", put_bucket_notification,
                  "s3:PutBucketNotification", "PUT", bucket, "notification"}
        .since(feature::kChangeFeed),
    {"GetObjectLockConfiguration", get_object_lock_configuration,
     "s3:GetBucketObjectLockConfiguration", "GET", bucket, "object-lock"},
    OperationInfo{"PutObjectLockConfiguration", put_object_lock_configuration,
                  "s3:PutBucketObjectLockConfiguration", "PUT", bucket, "object-lock"}
        .since(feature::kObjectLock),
    {"GetBucketOwnershipControls", get_setting, "s3:GetBucketOwnershipControls", "GET", bucket,
     "ownershipControls"},
    {"PutBucketOwnershipControls", put_setting, "s3:PutBucketOwnershipControls", "PUT", bucket,
     "ownershipControls"},
    {"DeleteBucketOwnershipControls", delete_setting, "s3:PutBucketOwnershipControls", "DELETE",
     bucket, "ownershipControls"},
    {"GetBucketPolicy", get_bucket_policy, "s3:GetBucketPolicy", "GET", bucket, "policy"},
    OperationInfo{"PutBucketPolicy", put_bucket_policy, "s3:PutBucketPolicy", "PUT", bucket,
                  "policy"}
        .since(feature::kAccessControl),
    OperationInfo{"DeleteBucketPolicy", delete_setting, "s3:DeleteBucketPolicy", "DELETE", bucket,
                  "policy"}
        .since(feature::kAccessControl),
    {"GetBucketPolicyStatus", get_bucket_policy_status, "s3:GetBucketPolicyStatus", "GET", bucket,
     "policyStatus"},
    {"GetPublicAccessBlock", get_setting, "s3:GetBucketPublicAccessBlock", "GET", bucket,
     "publicAccessBlock"},
    OperationInfo{"PutPublicAccessBlock", put_setting, "s3:PutBucketPublicAccessBlock", "PUT",
                  bucket, "publicAccessBlock"}
        .since(feature::kAccessControl),
    OperationInfo{"DeletePublicAccessBlock", delete_setting, "s3:PutBucketPublicAccessBlock",
                  "DELETE", bucket, "publicAccessBlock"}
        .since(feature::kAccessControl),
    {"GetBucketReplication", get_bucket_replication, "s3:GetReplicationConfiguration", "GET",
     bucket, "replication"},
    OperationInfo{"PutBucketReplication", put_bucket_replication, "s3:PutReplicationConfiguration",
                  "PUT", bucket, "replication"}
        .since(feature::kReplication),
    OperationInfo{"DeleteBucketReplication", delete_bucket_replication,
                  "s3:PutReplicationConfiguration", "DELETE", bucket, "replication"}
        .since(feature::kReplication),
    {"GetBucketRequestPayment", get_setting, "s3:GetBucketRequestPayment", "GET", bucket,
     "requestPayment"},
    {"PutBucketRequestPayment", put_setting, "s3:PutBucketRequestPayment", "PUT", bucket,
     "requestPayment"},
    {"GetBucketTagging", get_setting, "s3:GetBucketTagging", "GET", bucket, "tagging"},
    {"PutBucketTagging", put_setting, "s3:PutBucketTagging", "PUT", bucket, "tagging"},
    {"DeleteBucketTagging", delete_setting, "s3:PutBucketTagging", "DELETE", bucket, "tagging"},
    {"GetBucketVersioning", get_bucket_versioning, "s3:GetBucketVersioning", "GET", bucket,
     "versioning"},
    OperationInfo{"PutBucketVersioning", put_bucket_versioning, "s3:PutBucketVersioning", "PUT",
                  bucket, "versioning"}
        .since(feature::kVersioning),
    {"GetBucketWebsite", get_setting, "s3:GetBucketWebsite", "GET", bucket, "website"},
    {"PutBucketWebsite", put_setting, "s3:PutBucketWebsite", "PUT", bucket, "website"},
    {"DeleteBucketWebsite", delete_setting, "s3:DeleteBucketWebsite", "DELETE", bucket, "website"},
    {"PreflightBucket", nullptr, "", "OPTIONS", bucket},

    // Change feeds. They follow the other rows of buckets, whose selectors take precedence.
    OperationInfo{"ListChanges", list_changes, "predastore:ListChanges", "GET", bucket, "changes",
                  "", "", "token wait prefix max-changes"}
        .since(feature::kChangeFeed),
    OperationInfo{"ListenBucketNotification", listen_bucket_notification,
                  "s3:ListenBucketNotification", "GET", bucket, "events", "", "",
                  "prefix suffix ping"}
        .since(feature::kChangeFeed),

    // Objects.
    {"PutObject", put_object, "s3:PutObject", "PUT", object},
    {"CopyObject", copy_object, "s3:PutObject", "PUT", object, "", "", "x-amz-copy-source"},
    {"GetObject", get_object, "s3:GetObject", "GET", object, "", "", "", kReadParameters},
    {"HeadObject", head_object, "s3:GetObject", "HEAD", object, "", "", "", kReadParameters},
    {"DeleteObject", delete_object, "s3:DeleteObject", "DELETE", object, "", "", "", "versionId"},
    {"CreateMultipartUpload", create_multipart_upload, "s3:PutObject", "POST", object, "uploads"},
    {"UploadPart", upload_part, "s3:PutObject", "PUT", object, "uploadId", "partNumber"},
    {"UploadPartCopy", upload_part_copy, "s3:PutObject", "PUT", object, "uploadId", "partNumber",
     "x-amz-copy-source"},
    {"CompleteMultipartUpload", complete_multipart_upload, "s3:PutObject", "POST", object,
     "uploadId"},
    {"AbortMultipartUpload", abort_multipart_upload, "s3:AbortMultipartUpload", "DELETE", object,
     "uploadId"},
    {"ListParts", list_parts, "s3:ListMultipartUploadParts", "GET", object, "uploadId", "", "",
     "max-parts part-number-marker encoding-type"},
    {"GetPart", nullptr, "s3:GetObject", "GET", object, "uploadId", "partNumber", "", "part"},
    {"ListObjectAnnotations", get_unset_setting, "s3:ListObjectAnnotations", "GET", object,
     "annotation", "", "", "versionId max-annotation-results annotation-prefix continuation-token"},
    {"GetObjectAnnotation", get_unset_setting, "s3:GetObjectAnnotation", "GET", object,
     "annotation", "annotationName", "", "versionId"},
    {"PutObjectAnnotation", nullptr, "s3:PutObjectAnnotation", "PUT", object, "annotation", "", "",
     "annotationName versionId"},
    {"DeleteObjectAnnotation", nullptr, "s3:DeleteObjectAnnotation", "DELETE", object, "annotation",
     "", "", "annotationName versionId"},
    {"GetObjectAcl", get_object_acl, "s3:GetObjectAcl", "GET", object, "acl", "", "", "versionId"},
    OperationInfo{"PutObjectAcl", put_object_acl, "s3:PutObjectAcl", "PUT", object, "acl", "", "",
                  "versionId"}
        .since(feature::kAccessControl),
    {"GetObjectAttributes", get_object_attributes, "s3:GetObject", "GET", object, "attributes", "",
     "", "versionId"},
    {"GetObjectLegalHold", get_object_legal_hold, "s3:GetObjectLegalHold", "GET", object,
     "legal-hold", "", "", "versionId"},
    OperationInfo{"PutObjectLegalHold", put_object_legal_hold, "s3:PutObjectLegalHold", "PUT",
                  object, "legal-hold", "", "", "versionId"}
        .since(feature::kObjectLock),
    {"GetObjectRetention", get_object_retention, "s3:GetObjectRetention", "GET", object,
     "retention", "", "", "versionId"},
    OperationInfo{"PutObjectRetention", put_object_retention, "s3:PutObjectRetention", "PUT",
                  object, "retention", "", "", "versionId"}
        .since(feature::kObjectLock),
    {"GetObjectTagging", get_object_tagging, "s3:GetObjectTagging", "GET", object, "tagging", "",
     "", "versionId"},
    {"PutObjectTagging", put_object_tagging, "s3:PutObjectTagging", "PUT", object, "tagging", "",
     "", "versionId"},
    {"DeleteObjectTagging", delete_object_tagging, "s3:DeleteObjectTagging", "DELETE", object,
     "tagging", "", "", "versionId"},
    {"GetObjectTorrent", nullptr, "s3:GetObject", "GET", object, "torrent"},
    {"RenameObject", rename_object, "s3:PutObject", "PUT", object, "renameObject"},
    {"RestoreObject", nullptr, "s3:RestoreObject", "POST", object, "restore", "", "", "versionId"},
    {"SelectObjectContent", nullptr, "s3:GetObject", "POST", object, "select", "select-type=2"},
    {"UpdateObjectEncryption", nullptr, "s3:UpdateObjectEncryption", "PUT", object, "encryption",
     "", "", "versionId"},
    {"AppendObject", nullptr, "s3:PutObject", "PUT", object, "", "", "x-amz-write-offset-bytes"},
    {"PreflightObject", nullptr, "", "OPTIONS", object},

    // S3 Control.
    {"ListTagsForResource", list_tags_for_resource, "s3:ListTagsForResource", "GET", control},
    {"TagResource", tag_resource, "s3:TagResource", "POST", control},
    {"UntagResource", untag_resource, "s3:UntagResource", "DELETE", control, "", "", "",
     kTagKeysParameter},
    OperationInfo{"GetAccountPublicAccessBlock", get_account_access_block,
                  "s3:GetAccountPublicAccessBlock", "GET", account}
        .since(feature::kAccessControl),
    OperationInfo{"PutAccountPublicAccessBlock", put_account_access_block,
                  "s3:PutAccountPublicAccessBlock", "PUT", account}
        .since(feature::kAccessControl),
    OperationInfo{"DeleteAccountPublicAccessBlock", delete_account_access_block,
                  "s3:PutAccountPublicAccessBlock", "DELETE", account}
        .since(feature::kAccessControl),
});

}  // namespace

std::span<const OperationInfo> operation_table() { return kTable; }

}  // namespace predastore::s3
