#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "s3wire/error_table.h"

namespace predastore::s3 {

// A setting of a bucket that is one document. It is stored as `check` returns it, which is also
// what GET answers.
struct SettingKind {
  std::string_view name;  // of the sub-resource and of the stored document
  std::size_t size_max_bytes;
  bool needs_checksum;
  // Empty when the document stands for no setting at all.
  S3Result<std::string> (*check)(std::string_view document, std::string_view bucket);
};

// By the name of the sub-resource; one of those that have a document.
const SettingKind& setting_named(std::string_view name);

inline constexpr std::string_view kTaggingSetting = "tagging";
inline constexpr std::string_view kLoggingSetting = "logging";
inline constexpr std::string_view kOwnershipSetting = "ownershipControls";
inline constexpr std::string_view kDefaultOwnership = "BucketOwnerEnforced";
bool is_ownership(std::string_view text);
std::string ownership_xml(std::string_view ownership);

}  // namespace predastore::s3
