#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "admin/health.h"
#include "kms/key_report.h"

namespace predastore::features {

// The state of the master keys, for `status` and the metrics. A key that has never wrapped a bucket
// key protects nothing, and is ignored.
struct KeyHealth {
  std::vector<admin::Finding> findings{};
  std::uint32_t unexported_versions = 0;
  std::uint32_t nodes_missing_keys = 0;
  std::uint32_t nodes_without_provider = 0;
  bool has_unusable_version = false;  // on every running node
  // The fewest running nodes that store one keyring version. None if no such version is in use.
  std::optional<std::uint32_t> fewest_copies{};
};

KeyHealth judge_keys(const kms::KeyReport& report);

// With it, the status promises no node failure that would lose a master key.
admin::FeatureHealth feature_health(const KeyHealth& keys);

// "default:1, payroll:2"
std::string version_list_text(const std::vector<kms::VersionName>& versions);

}  // namespace predastore::features
