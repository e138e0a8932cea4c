#include <algorithm>
#include <array>

#include "s3/operations/operations.h"
#include "s3/read_plan.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

// How AWS answers about a setting that nobody made: with an error of its own, or with a document of
// its defaults.
struct Unset {
  std::string_view operation;
  S3Code code;  // when there is no root
  std::string_view root{};
  std::string_view content{};  // XML without anything to escape
};

constexpr std::string_view kNoMore = "<IsTruncated>false</IsTruncated>";
constexpr std::string_view kPublicAccess =
    "<BlockPublicAcls>true</BlockPublicAcls><IgnorePublicAcls>true</IgnorePublicAcls>"
    "<BlockPublicPolicy>true</BlockPublicPolicy><RestrictPublicBuckets>true</"
    "RestrictPublicBuckets>";

constexpr auto kUnset = std::to_array<Unset>({
    {"GetBucketAbac", S3Code::InternalError, "AbacStatus", "<Status>Disabled</Status>"},
    {"GetBucketAccelerateConfiguration", S3Code::InternalError, "AccelerateConfiguration"},
    {"ListBucketAnalyticsConfigurations", S3Code::InternalError,
     "ListBucketAnalyticsConfigurationsResult", kNoMore},
    {"GetBucketAnalyticsConfiguration", S3Code::NoSuchConfiguration},
    {"GetBucketCors", S3Code::NoSuchCORSConfiguration},
    {"GetBucketDefaultStorageClass", S3Code::InternalError, "DefaultStorageClassConfiguration",
     "<DefaultStorageClass>STANDARD</DefaultStorageClass>"},
    {"GetBucketEncryption", S3Code::ServerSideEncryptionConfigurationNotFoundError},
    {"ListBucketIntelligentTieringConfigurations", S3Code::InternalError,
     "ListIntelligentTieringConfigurationsResult", kNoMore},
    {"GetBucketIntelligentTieringConfiguration", S3Code::NoSuchConfiguration},
    {"ListBucketInventoryConfigurations", S3Code::InternalError,
     "ListInventoryConfigurationsResult", kNoMore},
    {"GetBucketInventoryConfiguration", S3Code::NoSuchConfiguration},
    {"GetBucketLifecycleConfiguration", S3Code::NoSuchLifecycleConfiguration},
    {"GetBucketLogging", S3Code::InternalError, "BucketLoggingStatus"},
    {"GetBucketMetadataConfiguration", S3Code::MetadataConfigurationNotFound},
    {"GetBucketMetadataTableConfiguration", S3Code::V1APIsNotAllowed},
    {"ListBucketMetricsConfigurations", S3Code::InternalError, "ListMetricsConfigurationsResult",
     kNoMore},
    {"GetBucketMetricsConfiguration", S3Code::NoSuchConfiguration},
    {"GetBucketOwnershipControls", S3Code::InternalError, "OwnershipControls",
     "<Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule>"},
    {"GetBucketPolicy", S3Code::NoSuchBucketPolicy},
    {"GetBucketPolicyStatus", S3Code::NoSuchBucketPolicy},
    {"GetPublicAccessBlock", S3Code::InternalError, "PublicAccessBlockConfiguration",
     kPublicAccess},
    {"GetBucketReplication", S3Code::ReplicationConfigurationNotFoundError},
    {"GetBucketRequestPayment", S3Code::InternalError, "RequestPaymentConfiguration",
     "<Payer>BucketOwner</Payer>"},
    {"GetBucketTagging", S3Code::NoSuchTagSet},
    {"GetBucketWebsite", S3Code::NoSuchWebsiteConfiguration},
    {"GetObjectAnnotation", S3Code::NoSuchAnnotation},
    {"ListObjectAnnotations", S3Code::InternalError, "ListObjectAnnotationsResult",
     "<Annotations/><AnnotationCount>0</AnnotationCount>"},
});

}  // namespace

Task<S3Result<Reply>> get_unset_setting(Call& call) {
  if (call.operation.level == Level::object) {
    PREDA_CO_CHECK(co_await find_object(call));
  } else {
    PREDA_CO_CHECK(co_await find_bucket(call));
  }
  co_return unset_setting(call);
}

S3Result<Reply> unset_setting(const Call& call) {
  const auto unset = std::ranges::find(kUnset, call.operation.name, &Unset::operation);
  if (unset == kUnset.end()) return S3Code::NotImplemented;
  if (unset->root.empty()) return S3Error{unset->code}.with("BucketName", call.bucket());
  XmlWriter xml;
  xml.open_root(unset->root).raw(unset->content).close();
  return xml_reply(std::move(xml).take());
}

}  // namespace predastore::s3
