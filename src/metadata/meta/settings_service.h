#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "meta/client/client.h"
#include "model/layout.h"

namespace predastore::meta {

// Only what is given changes.
struct ClusterOptions {
  std::optional<Compression> compression;  // of buckets that do not say
  std::optional<bool> is_sweep_off;
  std::optional<bool> is_heal_paused;
  std::optional<std::uint32_t> inline_max_bytes;  // at most kInlineMaxBytes; 0: none
};

struct SettingChange {
  std::string name;
  std::optional<std::string> expected;  // what it is now; none: it is not there
  std::optional<std::string> value;     // none: it is taken away
  // Name and value of another setting that must be unchanged.
  std::optional<std::pair<std::string, std::string>> guard{};
};
struct SettingPage {
  std::vector<std::pair<std::string, std::string>> settings;  // name and value, in order of names
  bool is_truncated = false;
};

// Options of the whole cluster, and small named values (access keys, schedules), which are
// replicated and compared by nobody. Errors as of MetaService. Used on one loop.
class SettingsService : public virtual Client {
 public:
  Task<Result<void>> set_cluster_options(ClusterOptions options, Instant deadline);
  // Whether new objects get SSE-S3 if neither their request nor their bucket specifies encryption.
  Task<Result<void>> set_default_encryption(bool is_on, Instant deadline);

  Task<Result<void>> put_setting(std::string name, std::string value, Instant deadline);
  Task<Result<std::optional<std::string>>> get_setting(std::string name, Instant deadline);
  // Conflict when it is not what is expected.
  Task<Result<void>> change_setting(SettingChange change, Instant deadline);
  Task<Result<SettingPage>> list_settings(std::string prefix, std::string after,
                                          std::uint32_t max_entries, Instant deadline);
};

}  // namespace predastore::meta
