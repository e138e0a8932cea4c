#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "access/identity/access_store.h"
#include "copy/records.h"
#include "copy/source/source.h"
#include "kms/key_service.h"
#include "meta/meta_service.h"

// Copies the settings of a bucket. References and pointers outlive the tasks.
namespace predastore::copy {

// A setting that is not imported as it is.
struct SettingNote {
  std::string setting;  // such as "policy"
  std::string detail;
  bool is_lost = false;  // false: it is translated or deferred, and keeps its meaning
};

// The settings of a source bucket, translated for this cluster.
struct SourceSettings {
  SourceBucket bucket;
  Versioning versioning = Versioning::never_enabled;
  DefaultRetention default_retention{};
  BucketEncryption encryption{};
  std::map<std::string, std::string> documents{};  // by name, in their stored form
  std::vector<SettingNote> notes{};
  std::uint64_t quota_bytes = 0;  // 0: none
  // The policy without its Allow statements, for a bucket that must not become public.
  std::optional<std::string> policy_denials{};
  std::set<std::string> unreadable{};  // the local values of these settings are left as they are
};

struct SettingsTarget {
  Environment env;
  meta::MetaService& meta;
  kms::KeyService* keys = nullptr;
  access::AccessStore& identities;
};

// Changes nothing. `bucket` is the local name, which need not exist. Errors as of Source, also if
// versioning or Object Lock cannot be read.
Task<Result<SourceSettings>> fetch_settings(Source* source, std::string source_bucket,
                                            SettingsTarget target, std::string bucket);

enum class SettingsStage : std::uint8_t {
  during_import,  // without lifecycle rules, the default retention and the quota
  at_end,
};
// Brings `bucket`, which is being imported, up to date, and updates `applied`. Writes nothing if
// nothing has changed. Returns the settings that remain different, including the lost ones.
// If `applied` is null, no local value is the operator's.
Task<Result<std::vector<SettingNote>>> apply_settings(SettingsTarget target, BucketRecord bucket,
                                                      const SourceSettings* settings,
                                                      SettingsStage stage,
                                                      AppliedSettings* applied);

}  // namespace predastore::copy
