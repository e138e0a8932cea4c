#include <fmt/format.h>

#include <array>
#include <utility>

#include "access/bucket/bucket_access.h"
#include "copy/settings/bucket_settings.h"
#include "copy/settings/translation.h"
#include "env/sync.h"
#include "s3wire/encryption/headers.h"

namespace predastore::copy {
namespace {

constexpr Duration kSettingsLookupTimeout = 30s;

// MinIO rejects the requests for some settings, or returns the same placeholder for every bucket.
enum class SettingSources : std::uint8_t { all, minio, others };

struct SettingRequest {
  const char* name;
  const char* permission;
  SettingSources sources = SettingSources::all;
};
constexpr auto kSettingRequests = std::to_array<SettingRequest>({
    {kEncryptionSetting, "s3:GetEncryptionConfiguration"},
    {access::kPolicyDocument, "s3:GetBucketPolicy"},
    {"cors", "s3:GetBucketCORS"},
    {"tagging", "s3:GetBucketTagging"},
    {"lifecycle", "s3:GetLifecycleConfiguration"},
    {kNotificationSetting, "s3:GetBucketNotification"},
    {"replication", "s3:GetReplicationConfiguration"},
    {kQuotaSetting, "admin:GetBucketQuota", SettingSources::minio},
    {access::kPublicAccessDocument, "s3:GetBucketPublicAccessBlock", SettingSources::others},
    {access::kOwnershipDocument, "s3:GetBucketOwnershipControls", SettingSources::others},
    {access::kAclDocument, "s3:GetBucketAcl", SettingSources::others},
    {"website", "s3:GetBucketWebsite", SettingSources::others},
    {"logging", "s3:GetBucketLogging", SettingSources::others},
    {kPaymentSetting, "s3:GetBucketRequestPayment", SettingSources::others},
    {"accelerate", "s3:GetAccelerateConfiguration", SettingSources::others},
    {"analytics", "s3:GetAnalyticsConfiguration", SettingSources::others},
    {"intelligent-tiering", "s3:GetIntelligentTieringConfiguration", SettingSources::others},
    {"inventory", "s3:GetInventoryConfiguration", SettingSources::others},
    {"metrics", "s3:GetMetricsConfiguration", SettingSources::others},
});

Task<Result<void>> fetch_setting_response(Source* source, SettingsTranslation* translation,
                                          std::string name) {
  std::string subresource = name == kQuotaSetting ? kMinioQuotaSetting : name;
  PREDA_CO_TRY(
      std::optional<std::string> response,
      co_await source->fetch_setting(translation->result.bucket.name, std::move(subresource)));
  // Some services ignore a subresource that they do not know, and list the bucket.
  if (!response || response->empty()) co_return Result<void>{};
  const std::optional<s3::Element> root = parse_xml_tree(*response);
  if (!root || root->name != "ListBucketResult")
    translation->responses.emplace(std::move(name), *std::move(response));
  co_return Result<void>{};
}

Task<Result<void>> fetch_optional_setting(Source* source, SettingsTranslation* translation,
                                          std::string name) {
  Result<void> fetched = co_await fetch_setting_response(source, translation, name);
  if (fetched || fetched.error().code != ErrorCode::Unauthorized) co_return fetched;
  translation->result.unreadable.insert(std::move(name));
  co_return Result<void>{};
}

// The first round proves the credentials, and identifies MinIO.
Task<Result<void>> fetch_setting_responses(Source* source, Environment env,
                                           SettingsTranslation* translation) {
  TaskGroup requests{env.executor, env.clock};
  requests.spawn(fetch_setting_response(source, translation, kVersioningSetting));
  requests.spawn(fetch_setting_response(source, translation, kLockSetting));
  PREDA_CO_CHECK(co_await requests.join());

  translation->is_minio = source->is_minio();
  translation->is_directory = source->is_directory();
  const auto skipped = translation->is_minio ? SettingSources::others : SettingSources::minio;
  for (const SettingRequest& request : kSettingRequests) {
    if (request.sources != skipped)
      requests.spawn(fetch_optional_setting(source, translation, request.name));
  }
  PREDA_CO_CHECK(co_await requests.join());

  for (const SettingRequest& request : kSettingRequests) {
    if (!translation->result.unreadable.contains(request.name)) continue;
    translation->lose(request.name,
                      fmt::format("cannot be read at the source. Allow {} for the access key",
                                  request.permission));
  }
  co_return Result<void>{};
}

// SourceListing finds the omitted keys, but only those that have a current object.
Task<Result<void>> check_version_listing(Source* source, SettingsTranslation* translation) {
  const SourceBucket bucket = translation->result.bucket;
  if (!source->is_seaweedfs() || !bucket.was_versioned) co_return Result<void>{};
  const ListMarker start;
  PREDA_CO_TRY(const SourcePage page, co_await source->list(bucket, start));
  if (page.next)
    translation->lose(kVersioningSetting,
                      "the history of deleted objects can be incomplete, because SeaweedFS omits "
                      "keys from long version listings. All current objects are imported");
  co_return Result<void>{};
}

// `name` is empty for the default key.
Task<Result<bool>> master_key_exists(kms::KeyService* keys, std::string name, Instant deadline) {
  if (keys == nullptr) co_return false;
  const Result<void> checked = co_await keys->check_key(std::move(name), deadline);
  if (checked) co_return true;
  const ErrorCode code = checked.error().code;
  if (code == ErrorCode::NotFound || code == ErrorCode::Unsupported) co_return false;
  co_return checked.error();
}

}  // namespace

// With a key that does not exist, every write to the bucket would fail.
Task<Result<void>> resolve_default_master_key(kms::KeyService* keys,
                                              SettingsTranslation* translation, Instant deadline) {
  BucketEncryption& encryption = translation->result.encryption;
  if (encryption.mode == EncryptionMode::none) co_return Result<void>{};
  const std::string name{s3::master_key_name(encryption.kms_key_id)};
  PREDA_CO_TRY(const bool has_named_key, co_await master_key_exists(keys, name, deadline));
  if (has_named_key) co_return Result<void>{};
  PREDA_CO_TRY(const bool has_default_key, co_await master_key_exists(keys, "", deadline));
  encryption.kms_key_id.clear();
  if (has_default_key) {
    translation->note(
        kEncryptionSetting,
        fmt::format("uses the default master key, because key {:?} does not exist "
                    "here. Create it with `predastore kms key create` to keep the name",
                    name));
    co_return Result<void>{};
  }
  encryption = {.blocked = encryption.blocked};
  translation->lose(kEncryptionSetting,
                    "default encryption is not imported, because the cluster has no master key. "
                    "Create one with `predastore kms key create`");
  co_return Result<void>{};
}

Task<Result<SourceSettings>> fetch_settings(Source* source, std::string source_bucket,
                                            SettingsTarget target, std::string bucket) {
  SettingsTranslation translation;
  translation.result.bucket.name = std::move(source_bucket);
  translation.bucket = std::move(bucket);
  PREDA_CO_CHECK(co_await fetch_setting_responses(source, target.env, &translation));
  PREDA_CO_CHECK(translate_versioning(translation));
  PREDA_CO_CHECK(co_await check_version_listing(source, &translation));

  const Instant deadline = target.env.clock.now() + kSettingsLookupTimeout;
  PREDA_CO_TRY(translation.identities, co_await target.identities.latest(deadline));
  const Result<BucketRecord> local = co_await target.meta.get_bucket(translation.bucket, deadline);
  if (!local && local.error().code != ErrorCode::NotFound) co_return local.error();
  translation.owner = local ? local->owner : access::kFirstAccountOwner;

  translate_settings(translation);
  PREDA_CO_CHECK(co_await translate_notification_rules(&target.meta, &translation, deadline));
  if (translation.is_minio) translation.result.documents.try_emplace(access::kStripSlashesDocument);
  PREDA_CO_CHECK(co_await resolve_default_master_key(target.keys, &translation, deadline));
  co_return std::move(translation.result);
}

}  // namespace predastore::copy
