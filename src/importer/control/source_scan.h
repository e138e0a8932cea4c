#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "importer/control/context.h"
#include "importer/records.h"

// The scan of `import plan`. It changes nothing, and keeps its state in the caller's token.
namespace predastore::importer {

// A value of Difference::kind: the version is imported without some attribute.
inline constexpr const char* kLoss = "loss";

struct ScanRequest {
  SourceSpec source{};
  std::string source_bucket{};
  std::string bucket{};
  bool is_quick = false;  // reads only the listing
  std::string token{};    // empty for the first page
};

struct ScanCounts {
  std::uint64_t objects = 0;
  std::uint64_t versions = 0;  // without delete markers
  std::uint64_t delete_markers = 0;
  std::uint64_t bytes = 0;
  std::uint64_t stored_bytes = 0;  // without skipped versions
  std::uint64_t skipped = 0;
  std::uint64_t failed = 0;
  std::uint64_t losses = 0;
};

struct ScanPage {
  ScanCounts counts{};
  std::vector<Difference> findings{};
  std::optional<std::string> next_token{};
};

// Examines at most one page of the source's listing, and less if the source is slow or there are
// many findings. A failure of the source is Io; see SourceLease.
Task<Result<ScanPage>> scan_source(ControlContext context, ScanRequest request);

}  // namespace predastore::importer
