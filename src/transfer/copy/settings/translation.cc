#include "copy/settings/translation.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <vector>

#include "s3wire/encryption/configuration.h"
#include "s3wire/object_lock.h"
#include "s3wire/settings/settings.h"
#include "s3wire/tagging.h"
#include "s3wire/versioning.h"
#include "s3wire/xml_reader.h"

namespace predastore::copy {

struct MinioQuota {
  std::uint64_t quota = 0;
  std::uint64_t size = 0;  // replaces `quota` in newer releases
  std::string quotatype{};
};
BOOST_DESCRIBE_STRUCT(MinioQuota, (), (quota, size, quotatype))

namespace {

// A setting that is never imported. It is configured if its document has a matching element.
struct UnsupportedSetting {
  const char* name;
  std::string_view element_suffix;
  const char* detail;
};
constexpr auto kUnsupportedSettings = std::to_array<UnsupportedSetting>({
    {"replication", "Rule", "replication is not supported"},
    {"logging", "LoggingEnabled",
     "access logging is not imported. Enable it with PutBucketLogging once its target bucket "
     "accepts writes"},
    {"analytics", "Configuration", "storage class analysis is not supported"},
    {"intelligent-tiering", "Configuration", "archive tiers are not supported"},
    {"inventory", "Configuration", "inventory reports are not supported"},
    {"metrics", "Configuration", "request metrics configurations are not supported"},
});

// The element has just been opened. The reader limits the depth.
bool read_xml_subtree(s3::XmlReader& reader, s3::Element& element) {
  element.name = reader.name();
  while (true) {
    const s3::XmlReader::Event event = reader.next();
    if (event == s3::XmlReader::Event::end) break;
    if (event != s3::XmlReader::Event::start) return false;
    if (!read_xml_subtree(reader, element.children.emplace_back())) return false;
  }
  element.text = reader.text();
  return true;
}

Error unclear_bucket_state(const SettingsTranslation& translation, std::string_view setting) {
  return make_error(
      ErrorCode::Unavailable,
      fmt::format("the source returned an invalid response to GET /{}?{}. Check that the URL is "
                  "its S3 endpoint",
                  translation.result.bucket.name, setting));
}

Result<void> translate_versioning_state(SettingsTranslation& translation) {
  const std::string* response = translation.response(kVersioningSetting);
  if (response == nullptr) return {};
  std::optional<s3::Element> root = parse_xml_tree(*response);
  if (!root || root->name != "VersioningConfiguration")
    return unclear_bucket_state(translation, kVersioningSetting);
  if (root->text_of("MfaDelete") == "Enabled" || root->text_of("MFADelete") == "Enabled")
    translation.lose(kVersioningSetting,
                     "MFA delete is not supported. Protect versions with Object Lock or a policy");
  if (root->find("ExcludedPrefixes") != nullptr || root->text_of("ExcludeFolders") == "true")
    translation.lose(kVersioningSetting,
                     "prefixes and folders cannot be excluded from versioning. Add a lifecycle "
                     "rule that expires their noncurrent versions");
  if (root->text_of("Status").empty()) return {};
  std::erase_if(root->children, [](const s3::Element& each) { return each.name != "Status"; });
  const auto versioning = s3::parse_versioning(s3::to_xml(*root));
  if (!versioning) return unclear_bucket_state(translation, kVersioningSetting);
  translation.result.versioning = *versioning;
  return {};
}

Result<void> translate_lock_configuration(SettingsTranslation& translation) {
  const std::string* response = translation.response(kLockSetting);
  if (response == nullptr) return {};
  const std::optional<s3::Element> root = parse_xml_tree(*response);
  if (!root || root->name != "ObjectLockConfiguration")
    return unclear_bucket_state(translation, kLockSetting);
  if (root->text_of("ObjectLockEnabled") != "Enabled") return {};
  translation.result.bucket.has_object_lock = true;
  // Object Lock implies it, but the two responses are not one snapshot.
  translation.result.versioning = Versioning::enabled;
  const auto retention = s3::parse_lock_configuration(*response);
  if (!retention) {
    translation.lose(kRetentionSetting, fmt::format("not imported: {}", retention.error().text()));
  } else if (retention->mode != RetentionMode::none) {
    translation.result.default_retention = *retention;
    translation.note(kRetentionSetting, "takes effect when the import finishes");
  }
  return {};
}

void translate_default_encryption(SettingsTranslation& translation) {
  const std::string* response = translation.response(kEncryptionSetting);
  if (response == nullptr) return;
  BucketEncryption& encryption = translation.result.encryption;
  auto parsed = s3::parse_encryption_configuration(*response);
  if (!parsed) {
    // Data that the source encrypts must not become plaintext.
    encryption.mode = EncryptionMode::sse_s3;
    translation.lose(kEncryptionSetting,
                     fmt::format("replaced by SSE-S3: {}", parsed.error().text()));
    return;
  }
  encryption = *std::move(parsed);
  constexpr std::string_view kMinioKeyPrefix = "arn:aws:kms:";  // followed directly by the name
  if (translation.is_minio && encryption.kms_key_id.starts_with(kMinioKeyPrefix))
    encryption.kms_key_id.erase(0, kMinioKeyPrefix.size());
}

// One invalid tag, such as a reserved "aws:" tag, does not cost the others.
void translate_bucket_tags(SettingsTranslation& translation) {
  const std::string name{s3::kTaggingSetting};
  const std::string* response = translation.response(name);
  if (response == nullptr) return;
  std::optional<s3::Element> root = parse_xml_tree(*response);
  if (root && root->children.size() == 1) {
    std::erase_if(root->children.front().children, [&](const s3::Element& tag) {
      const s3::Element alone{"Tagging", {}, {s3::Element{"TagSet", {}, {tag}}}};
      const auto parsed = s3::parse_tagging_document(s3::to_xml(alone));
      if (!parsed)
        translation.lose(name, fmt::format("tag {:?} is not imported: {}", tag.text_of("Key"),
                                           parsed.error().text()));
      return !parsed;
    });
    translation.responses[name] = s3::to_xml(*root);
  }
  translation.copy_document(name);
}

// For a setting that every bucket reports, and that has no effect here.
void translate_inert_setting(SettingsTranslation& translation, const std::string& setting,
                             std::string_view element, std::string_view default_text) {
  const std::string* response = translation.response(setting);
  if (response == nullptr) return;
  const std::optional<s3::Element> root = parse_xml_tree(*response);
  if (root && root->text_of(element) == default_text) return;
  translation.copy_document(setting);
  if (translation.result.documents.contains(setting))
    translation.note(setting, "is stored, but has no effect");
}

void translate_minio_quota(SettingsTranslation& translation) {
  const std::string* response = translation.response(kQuotaSetting);
  if (response == nullptr) return;
  MinioQuota quota;
  if (!decode_json(*response, quota)) {
    translation.result.unreadable.insert(kQuotaSetting);
    translation.lose(kQuotaSetting, "not imported: the admin API's response is not valid JSON");
    return;
  }
  const std::uint64_t bytes = quota.size != 0 ? quota.size : quota.quota;
  if (bytes == 0) return;
  if (quota.quotatype == "fifo") {
    translation.lose(kQuotaSetting, "FIFO quotas are not supported. Use a lifecycle rule");
    return;
  }
  translation.result.quota_bytes = bytes;
  translation.note(kQuotaSetting, "takes effect when the import finishes");
}

void report_unsupported_settings(SettingsTranslation& translation) {
  for (const UnsupportedSetting& setting : kUnsupportedSettings) {
    const std::string* response = translation.response(setting.name);
    if (response == nullptr) continue;
    const std::optional<s3::Element> root = parse_xml_tree(*response);
    const auto configures = [&setting](const s3::Element& each) {
      return each.name.ends_with(setting.element_suffix);
    };
    if (!root || std::ranges::any_of(root->children, configures))
      translation.lose(setting.name, setting.detail);
  }
}

}  // namespace

const std::string* SettingsTranslation::response(const std::string& setting) const {
  const auto found = responses.find(setting);
  return found == responses.end() ? nullptr : &found->second;
}

void SettingsTranslation::copy_document(const std::string& setting) {
  const std::string* document = response(setting);
  if (document == nullptr) return;
  const s3::SettingKind& kind = s3::setting_named(setting);
  s3::S3Result<std::string> stored = s3::S3Code::MaxMessageLengthExceeded;
  if (document->size() <= kind.size_max_bytes) stored = kind.check(*document, bucket);
  if (stored && stored->size() > meta::kBucketDocumentMaxBytes)
    stored = s3::S3Code::MaxMessageLengthExceeded;
  if (!stored)
    lose(setting, fmt::format("not imported: {}", stored.error().text()));
  else if (!stored->empty())
    result.documents[setting] = *std::move(stored);
}

std::optional<s3::Element> parse_xml_tree(std::string_view document) {
  s3::XmlReader reader{document};
  s3::Element root;
  if (reader.next() != s3::XmlReader::Event::start || !read_xml_subtree(reader, root) ||
      reader.next() != s3::XmlReader::Event::finished)
    return std::nullopt;
  return root;
}

Result<void> translate_versioning(SettingsTranslation& translation) {
  PREDA_CHECK(translate_versioning_state(translation));
  PREDA_CHECK(translate_lock_configuration(translation));
  SourceSettings& result = translation.result;
  result.bucket.was_versioned = result.versioning != Versioning::never_enabled;
  return {};
}

void translate_settings(SettingsTranslation& translation) {
  translate_default_encryption(translation);
  translation.copy_document("cors");
  translation.copy_document("website");
  translate_bucket_tags(translation);
  translate_inert_setting(translation, "accelerate", "Status", "");
  translate_inert_setting(translation, kPaymentSetting, "Payer", "BucketOwner");
  translate_access_settings(translation);  // depends on the encryption and the request payment
  translate_lifecycle(translation);
  translate_minio_quota(translation);
  report_unsupported_settings(translation);
}

}  // namespace predastore::copy
