#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace predastore::importer {

inline constexpr std::size_t kArchiveMaxBytes = std::size_t{8} << 20;
inline constexpr std::size_t kArchiveExpandedMaxBytes = std::size_t{32} << 20;
inline constexpr std::size_t kArchiveEntriesMax = 64;

using ArchiveFiles = std::map<std::string, std::string, std::less<>>;  // contents by path

// Expands a ZIP archive in memory and verifies its checksums. InvalidArgument if it is damaged,
// encrypted or exceeds a limit.
Result<ArchiveFiles> expand_zip_archive(std::string_view archive);

}  // namespace predastore::importer
