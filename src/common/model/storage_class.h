#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "model/layout.h"

namespace predastore {

// The class of an object or upload is stored among its headers. STANDARD is not stored.
inline constexpr const char* kStorageClassHeader = "x-amz-storage-class";
inline constexpr std::string_view kStandardClass = "STANDARD";

// GLACIER and DEEP_ARCHIVE are absent: clients expect to call RestoreObject before reading them.
inline constexpr auto kStorageClassNames =
    std::to_array<std::string_view>({kStandardClass, "REDUCED_REDUNDANCY", "STANDARD_IA",
                                     "ONEZONE_IA", "INTELLIGENT_TIERING", "GLACIER_IR"});

// How a class differs from the settings of the bucket. STANDARD never does.
struct StorageClass {
  std::string name;
  std::optional<RsConfig> rs{};
  Compression compression = Compression::by_default;
  std::optional<Pool> pool{};
  friend bool operator==(const StorageClass&, const StorageClass&) = default;
};

bool is_storage_class(std::string_view name);
// Of an object or an upload with these headers.
std::string storage_class_of(const std::map<std::string, std::string>& headers);

}  // namespace predastore
