#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "access/bucket/bucket_access.h"
#include "base/reason.h"
#include "base/text.h"
#include "copy/settings/bucket_settings.h"
#include "copy/settings/translation.h"
#include "digest/hash.h"
#include "events/rules.h"
#include "lifecycle/rules.h"
#include "meta/imports.h"
#include "s3wire/encryption/configuration.h"
#include "s3wire/object_lock.h"
#include "s3wire/versioning.h"

namespace predastore::copy {
namespace {

constexpr Duration kSettingWriteTimeout = 30s;

// Any setting in a form that can be compared. None: it is not set.
using SettingValue = std::optional<std::string>;

constexpr auto kImportedDocuments = std::to_array<const char*>(
    {access::kPolicyDocument, access::kAclDocument, access::kOwnershipDocument,
     access::kPublicAccessDocument, "cors", "tagging", "website", "accelerate", kPaymentSetting,
     meta::kLifecycleDocument, access::kStripSlashesDocument, access::kFormerNamesDocument,
     kNotificationSetting});

std::string setting_digest(const SettingValue& value) {
  return value ? to_hex(as_bytes(digest::sha256(*value))).substr(0, 32) : "none";
}

SettingValue find_setting_value(const std::map<std::string, std::string>& values,
                                const std::string& name) {
  const auto found = values.find(name);
  return found == values.end() ? SettingValue{} : found->second;
}

// Of a BucketRecord or of SourceSettings, whose members have the same names.
template <class Record>
std::map<std::string, std::string> setting_values(const Record& record,
                                                  std::map<std::string, std::string> documents) {
  if (record.versioning != Versioning::never_enabled)
    documents[kVersioningSetting] = s3::versioning_xml(record.versioning);
  if (record.default_retention != DefaultRetention{})
    documents[kRetentionSetting] = s3::lock_configuration_xml(record.default_retention);
  if (record.encryption != BucketEncryption{})
    documents[kEncryptionSetting] = s3::encryption_configuration_xml(record.encryption);
  if (record.quota_bytes != 0) documents[kQuotaSetting] = std::to_string(record.quota_bytes);
  return documents;
}

access::BucketAccess access_with(const char* document, const SettingValue& value) {
  access::BucketAccess bucket;
  if (value) bucket.set_document(document, *value);
  return bucket;
}

// A setting is the import's while it has the value that the import last wrote or, before that, the
// value of a new bucket. Each write precedes the change of `applied`. After a crash between the
// two, the local value equals the wanted one, which makes it the import's again.
class SettingsWriter {
 public:
  SettingsWriter(SettingsTarget target, BucketRecord bucket, const SourceSettings& settings,
                 AppliedSettings& applied, bool owns_all)
      : target_(std::move(target)),
        bucket_(std::move(bucket)),
        settings_(settings),
        applied_(applied),
        owns_all_(owns_all),
        wanted_(setting_values(settings, settings.documents)) {
    for (const SettingNote& note : settings.notes) {
      if (note.is_lost) differences_.push_back(note);
    }
  }

  Task<Result<std::vector<SettingNote>>> run(SettingsStage stage) {
    PREDA_CO_TRY(const auto identities, co_await target_.identities.latest(write_deadline().at));
    for (auto& [name, value] : access::new_bucket_documents(*identities))
      defaults_[name] = std::move(value);
    // A new bucket may have this flag, which would hide the "/keys" of a source other than MinIO.
    defaults_.try_emplace(access::kStripSlashesDocument);
    PREDA_CO_CHECK(co_await load());
    PREDA_CO_CHECK(co_await apply_versioning());
    PREDA_CO_CHECK(co_await follow(access::kFormerNamesDocument));
    PREDA_CO_CHECK(co_await apply_access());
    for (const char* name :
         {kEncryptionSetting, "cors", "tagging", "website", "accelerate", kPaymentSetting,
          access::kStripSlashesDocument, kNotificationSetting}) {
      PREDA_CO_CHECK(co_await follow(name));
    }
    for (const char* name : {kRetentionSetting, kQuotaSetting, meta::kLifecycleDocument}) {
      if (stage == SettingsStage::at_end) {
        PREDA_CO_CHECK(co_await follow(name));
      } else {
        PREDA_CO_CHECK(co_await defer(name));
      }
    }
    co_return std::move(differences_);
  }

 private:
  Task<Result<void>> apply_versioning() {
    if (settings_.versioning != Versioning::never_enabled) {
      PREDA_CO_CHECK(co_await follow(kVersioningSetting));
    } else if (local(kVersioningSetting) && is_imported(kVersioningSetting)) {
      // The source bucket was deleted and created again.
      report(kVersioningSetting,
             "the source is no longer versioned, but versioning cannot be removed");
    }
    if (!settings_.bucket.has_object_lock || record_.has_object_lock) co_return Result<void>{};
    if (record_.versioning != Versioning::enabled) {
      report(kLockSetting,
             "cannot be enabled, because versioning was suspended here. Import into a new bucket");
      wanted_.erase(kRetentionSetting);
      co_return Result<void>{};
    }
    meta::WriteDeadline deadline = write_deadline();
    PREDA_CO_CHECK(co_await target_.meta.set_bucket_lock(bucket_.name, DefaultRetention{},
                                                         std::move(deadline)));
    co_return co_await load();
  }

  // A block that becomes stricter is written before the grants, and any other after them. No state
  // in between is then more public than both the old and the new one.
  Task<Result<void>> apply_access() {
    const char* const name = access::kPublicAccessDocument;
    const access::PublicAccessBlock before = access_with(name, local(name)).block;
    const access::PublicAccessBlock after = access_with(name, wanted(name)).block;
    const bool is_stricter = (after.restricts_buckets && !before.restricts_buckets) ||
                             (after.ignores_acls && !before.ignores_acls);
    if (is_operators(name)) respect_local_block(before, after);
    if (is_stricter) {
      PREDA_CO_CHECK(co_await follow(name));
    }
    // The source's policy may deny what its ACL grants.
    const bool lacks_policy =
        is_operators(access::kPolicyDocument) && wanted(access::kPolicyDocument).has_value();
    if (lacks_policy && wanted_.erase(access::kAclDocument) > 0)
      report(access::kAclDocument, "not imported, because the source's policy is not");
    PREDA_CO_CHECK(co_await follow(access::kPolicyDocument));
    PREDA_CO_CHECK(co_await follow(access::kOwnershipDocument));
    const bool has_acls =
        access_with(access::kOwnershipDocument, local(access::kOwnershipDocument)).has_acls();
    if (!has_acls && wanted_.erase(access::kAclDocument) > 0)
      report(access::kAclDocument, "not imported, because ACLs are disabled for this bucket");
    PREDA_CO_CHECK(co_await follow(access::kAclDocument));
    // Lifting the block could activate grants that the source does not have.
    const bool has_unknown_grants =
        lacks_policy || settings_.unreadable.contains(access::kPolicyDocument) ||
        (settings_.unreadable.contains(access::kAclDocument) && local(access::kAclDocument));
    if (!is_stricter && !has_unknown_grants) {
      PREDA_CO_CHECK(co_await follow(name));
    }
    co_return Result<void>{};
  }

  // Withholds the public grants that the operator's block prohibits and the source's does not.
  void respect_local_block(access::PublicAccessBlock here, access::PublicAccessBlock source) {
    constexpr const char* kReason =
        "public access is not imported, because the public access block that was set here "
        "prohibits it";
    const bool blocks_policy = (here.blocks_policy && !source.blocks_policy) ||
                               (here.restricts_buckets && !source.restricts_buckets);
    const bool blocks_acls =
        (here.blocks_acls && !source.blocks_acls) || (here.ignores_acls && !source.ignores_acls);
    const char* const policy = access::kPolicyDocument;
    if (blocks_policy && access_with(policy, wanted(policy)).is_policy_public) {
      wanted_.erase(policy);
      if (settings_.policy_denials) wanted_[policy] = *settings_.policy_denials;
      report(policy, kReason);
    }
    const auto acl = access_with(access::kAclDocument, wanted(access::kAclDocument)).acl;
    if (blocks_acls && acl && acl->is_public()) {
      wanted_.erase(access::kAclDocument);
      report(access::kAclDocument, kReason);
    }
  }

  // Gives a setting the source's value, unless the operator has set it.
  Task<Result<void>> follow(std::string name) {
    if (!may_write(name)) co_return Result<void>{};
    co_return co_await change(name, wanted(name));
  }

  // Keeps a setting inactive. It is active already if the import did not end after `at_end`.
  Task<Result<void>> defer(std::string name) {
    if (!may_write(name) || !is_imported(name)) co_return Result<void>{};
    co_return co_await change(name, std::nullopt);
  }

  // A value of the operator is a difference only if it displaces a value of the source.
  bool may_write(const std::string& name) {
    if (settings_.unreadable.contains(name)) return false;
    if (!is_operators(name)) return true;
    if (!is_default(name, wanted(name)))
      report(name, "was set here, so the source's different value is not imported");
    return false;
  }

  Task<Result<void>> change(std::string name, SettingValue value) {
    const bool is_different = local(name) != value;
    std::string digest = setting_digest(value);
    if (is_different) {
      PREDA_CO_CHECK(co_await write(name, std::move(value)));
    }
    if (const auto entry = applied_entry(name); entry != applied_.end())
      entry->second = std::move(digest);
    else
      applied_.emplace_back(std::move(name), std::move(digest));
    if (!is_different) co_return Result<void>{};
    co_return co_await load();
  }

  Task<Result<void>> write(std::string name, SettingValue value) {
    meta::MetaService& metadata = target_.meta;
    const meta::WriteDeadline deadline = write_deadline();
    if (name == kVersioningSetting) {
      PREDA_CO_CHECK(
          co_await metadata.set_versioning(bucket_.name, settings_.versioning, deadline));
    } else if (name == kRetentionSetting) {
      const DefaultRetention retention = value ? settings_.default_retention : DefaultRetention{};
      PREDA_CO_CHECK(co_await metadata.set_bucket_lock(bucket_.name, retention, deadline));
    } else if (name == kEncryptionSetting) {
      PREDA_CO_CHECK(
          co_await metadata.set_bucket_encryption(bucket_.name, settings_.encryption, deadline));
    } else if (name == kQuotaSetting) {
      meta::BucketOptions options;
      options.bucket = bucket_.name;
      options.quota_bytes = value ? settings_.quota_bytes : 0;
      const meta::WriteDeadline until{deadline.at, bucket_.incarnation};
      PREDA_CO_CHECK(co_await metadata.set_bucket_options(std::move(options), until));
    } else if (name == meta::kLifecycleDocument) {
      meta::LifecycleRulesChange rules{bucket_.name};
      if (value) {
        PREDA_CO_TRY(const lifecycle::Configuration configuration, lifecycle::decode(*value));
        rules = lifecycle::rules_change(bucket_.name, configuration);
      }
      meta::LifecycleClient client{metadata};
      PREDA_CO_CHECK(co_await client.set_rules(std::move(rules), deadline));
    } else if (name == kNotificationSetting) {
      events::RulesChange rules{bucket_.name};
      if (value) rules.rules = events::parse_rules(*value, events::Overlaps::allowed).value();
      PREDA_CO_CHECK(co_await events::store_rules(metadata, std::move(rules), deadline));
    } else {
      co_return co_await write_document(std::move(name), std::move(value));
    }
    co_return Result<void>{};
  }

  Task<Result<void>> write_document(std::string name, SettingValue value) {
    meta::BucketDocumentChange document{bucket_.name, std::move(name), std::move(value), changes_};
    const meta::WriteDeadline deadline = write_deadline();
    Result<void> written = co_await target_.meta.set_bucket_document(std::move(document), deadline);
    if (written || written.error().code != ErrorCode::Conflict ||
        reason_of(written) == Reason::import_fenced)
      co_return written;
    co_return make_error(ErrorCode::Unavailable, "a client changed the settings of bucket " +
                                                     bucket_.name +
                                                     " while they were being imported");
  }

  Task<Result<void>> load() {
    std::vector<std::string> names{kImportedDocuments.begin(), kImportedDocuments.end()};
    const Instant deadline = write_deadline().at;
    PREDA_CO_TRY(meta::BucketWithDocuments found, co_await target_.meta.get_bucket_documents(
                                                      bucket_.name, std::move(names), deadline));
    if (found.bucket.incarnation != bucket_.incarnation ||
        found.bucket.import_epoch != bucket_.import_epoch)
      co_return make_error(Reason::import_fenced);
    local_ = setting_values(found.bucket, std::move(found.documents));
    record_ = std::move(found.bucket);
    changes_ = found.changes;
    co_return Result<void>{};
  }

  meta::WriteDeadline write_deadline() const {
    meta::WriteDeadline deadline{target_.env.clock.now() + kSettingWriteTimeout};
    deadline.incarnation = bucket_.incarnation;
    deadline.import_epoch = bucket_.import_epoch;
    return deadline;
  }

  SettingValue local(const std::string& name) const { return find_setting_value(local_, name); }
  SettingValue wanted(const std::string& name) const { return find_setting_value(wanted_, name); }
  AppliedSettings::iterator applied_entry(const std::string& name) const {
    return std::ranges::find(applied_, name, &AppliedSettings::value_type::first);
  }
  bool is_default(const std::string& name, const SettingValue& value) const {
    return !value || value == find_setting_value(defaults_, name);
  }
  bool is_imported(const std::string& name) const {
    const auto entry = applied_entry(name);
    return entry != applied_.end() && entry->second == setting_digest(local(name));
  }
  bool is_operators(const std::string& name) const {
    if (owns_all_ || local(name) == wanted(name) || is_imported(name)) return false;
    return applied_entry(name) != applied_.end() || !is_default(name, local(name));
  }
  void report(std::string name, std::string detail) {
    differences_.push_back({std::move(name), std::move(detail), true});
  }

  SettingsTarget target_;
  BucketRecord bucket_;  // as the caller knows it
  const SourceSettings& settings_;
  AppliedSettings& applied_;
  bool owns_all_;
  std::map<std::string, std::string> wanted_;
  std::map<std::string, std::string> defaults_;  // of a new bucket
  std::vector<SettingNote> differences_;
  // As last read.
  BucketRecord record_;
  std::map<std::string, std::string> local_;
  std::uint64_t changes_ = 0;
};

}  // namespace

Task<Result<std::vector<SettingNote>>> apply_settings(SettingsTarget target, BucketRecord bucket,
                                                      const SourceSettings* settings,
                                                      SettingsStage stage,
                                                      AppliedSettings* applied) {
  AppliedSettings none;
  SettingsWriter writer{std::move(target), std::move(bucket), *settings,
                        applied != nullptr ? *applied : none, applied == nullptr};
  co_return co_await writer.run(stage);
}

}  // namespace predastore::copy
