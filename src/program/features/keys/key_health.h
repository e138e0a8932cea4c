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
struct KeyHealth : cluster::Health {
  std::uint32_t unexported_versions = 0;
  std::uint32_t nodes_missing_keys = 0;
  std::uint32_t nodes_without_provider = 0;
};

// With its needs, the status promises no failure that would lose a master key.
KeyHealth judge_keys(const kms::KeyReport& report);

admin::FeatureHealth feature_health(const KeyHealth& keys);

// "default:1, payroll:2"
std::string version_list_text(const std::vector<kms::VersionName>& versions);

}  // namespace predastore::features
