#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "copy/settings/bucket_settings.h"
#include "s3wire/settings/schema.h"

// The translation of a source's documents into SourceSettings. It changes nothing.
namespace predastore::copy {

// Names of settings. Those that are stored as documents have the name of the document.
inline constexpr const char* kVersioningSetting = "versioning";
inline constexpr const char* kLockSetting = "object-lock";
inline constexpr const char* kRetentionSetting = "default-retention";
inline constexpr const char* kEncryptionSetting = "encryption";
inline constexpr const char* kQuotaSetting = "quota";
inline constexpr const char* kPaymentSetting = "requestPayment";
inline constexpr const char* kNotificationSetting = "notification";

struct SettingsTranslation {
  bool is_minio = false;
  std::map<std::string, std::string> responses{};  // by setting; only those that the source has
  std::string bucket{};                            // the local name
  std::string owner{};                             // as in BucketRecord
  access::AccessStatePtr identities{};
  SourceSettings result{};
  bool is_directory = false;  // it has no ACLs and no public access block, even without MinIO

  // Null if the source has no such setting.
  const std::string* response(const std::string& setting) const;
  void note(std::string setting, std::string detail) {
    result.notes.push_back({std::move(setting), std::move(detail), false});
  }
  void lose(std::string setting, std::string detail) {
    result.notes.push_back({std::move(setting), std::move(detail), true});
  }
  // Adds the response as the Put operation would store it, or notes why that would reject it.
  void copy_document(const std::string& setting);
};

// Any well-formed document, so that extensions can be removed before the strict parsers see it.
std::optional<s3::Element> parse_xml_tree(std::string_view document);

// Versioning and Object Lock. Unavailable if their state is unclear: the copy depends on it.
Result<void> translate_versioning(SettingsTranslation& translation);
// Keeps the notification rules whose targets the bucket may use, and reports the others.
Task<Result<void>> translate_notification_rules(meta::Client* metadata,
                                                SettingsTranslation* translation, Instant deadline);
// The same for a cluster that will have these targets.
void preview_notification_rules(SettingsTranslation& translation,
                                const std::set<std::string>& targets);
// Replaces a master key of the default encryption that does not exist here, and reports it.
Task<Result<void>> resolve_default_master_key(kms::KeyService* keys,
                                              SettingsTranslation* translation, Instant deadline);
// Everything else. The master key of the default encryption is not checked.
void translate_settings(SettingsTranslation& translation);

// Steps of translate_settings().
void translate_access_settings(SettingsTranslation& translation);
void translate_lifecycle(SettingsTranslation& translation);

}  // namespace predastore::copy
