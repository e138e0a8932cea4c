#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "volume/msgpack.h"
#include "volume/system_files.h"

namespace predastore::volume {
namespace {

struct StoredSetting {
  const char* name;
  std::string_view field;
  const char* file;  // of releases without .metadata.bin
};
constexpr auto kStoredSettings = std::to_array<StoredSetting>({
    {"policy", "PolicyConfigJSON", "policy.json"},
    {"quota", "QuotaConfigJSON", "quota.json"},
    {"versioning", "VersioningConfigXML", "versioning.xml"},
    {"object-lock", "ObjectLockConfigXML", "object-lock.xml"},
    {"lifecycle", "LifecycleConfigXML", "lifecycle.xml"},
    {"encryption", "EncryptionConfigXML", "bucket-encryption.xml"},
    {"tagging", "TaggingConfigXML", "tagging.xml"},
    {"notification", "NotificationConfigXML", "notification.xml"},
    {"replication", "ReplicationConfigXML", "replication.xml"},
});

}  // namespace

Result<Documents> parse_bucket_metadata(std::string_view bytes) {
  constexpr std::string_view kMagic{"\1\0\1\0", 4};
  PackReader reader{bytes.starts_with(kMagic) ? bytes.substr(kMagic.size()) : std::string_view{}};
  Documents settings;
  bool has_lock = false;
  reader.fields([&](std::string_view field) {
    const auto* known = std::ranges::find(kStoredSettings, field, &StoredSetting::field);
    if (field == "LockEnabled")
      has_lock = reader.number() != 0;
    else if (known == kStoredSettings.end())
      reader.skip();
    else if (const std::string_view document = reader.bytes(); !document.empty())
      settings.emplace(known->name, document);
  });
  if (!reader.is_valid())
    return make_error(
        ErrorCode::Unsupported,
        fmt::format("the bucket's settings have an unknown format. {}", kUseOnlineImport));
  if (has_lock)
    settings.emplace("object-lock",
                     "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>"
                     "</ObjectLockConfiguration>");
  return settings;
}

Result<Documents> load_bucket_settings(const Volume& volume, const std::string& bucket) {
  if (!volume.has_bucket(bucket))
    return make_error(ErrorCode::NotFound, fmt::format("the source has no bucket {:?}", bucket));
  const std::string folder = "buckets/" + bucket + "/";
  PREDA_TRY(const auto bytes, volume.load_system_file(folder + ".metadata.bin"));
  if (bytes) return parse_bucket_metadata(*bytes);
  Documents settings;
  for (const StoredSetting& setting : kStoredSettings) {
    PREDA_TRY(const auto document, volume.load_system_file(folder + setting.file));
    if (document) settings.emplace(setting.name, *document);
  }
  return settings;
}

}  // namespace predastore::volume
