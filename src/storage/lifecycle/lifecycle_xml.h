#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "lifecycle/rules.h"
#include "s3wire/error_table.h"

namespace predastore::s3 {

inline constexpr std::size_t kLifecycleXmlMaxBytes = std::size_t{2} << 20;
inline constexpr const char* kDefaultMinimumSize = "all_storage_classes_128K";

// For MinIO, a rule without a Filter or a Prefix applies to the whole bucket.
enum class MissingFilter : std::uint8_t { rejected, matches_all };

// Parses and validates a LifecycleConfiguration. A rule without an ID gets one that is derived from
// the document, so that repeating a request changes nothing.
S3Result<lifecycle::Configuration> parse_lifecycle(std::string_view document,
                                                   MissingFilter missing = MissingFilter::rejected);
std::string lifecycle_xml(const lifecycle::Configuration& configuration);

}  // namespace predastore::s3
