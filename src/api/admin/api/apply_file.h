#pragma once

#include "admin/api/access.h"

namespace predastore::admin::api {

struct CompareApplyFile {
  std::optional<std::vector<std::string>> buckets{};  // Leaves out the file's other buckets.
};
BOOST_DESCRIBE_STRUCT(CompareApplyFile, (), (buckets))

// A declared resource that is not as the file says.
struct FileDifference {
  std::string resource{};              // Such as `bucket logs`.
  std::string text{};                  // Names the resource, its settings and the file.
  std::vector<std::string> details{};  // What applying the complete file would change.
  bool is_revocation = false;          // The key's secret is revoked, so no file restores it.
};
BOOST_DESCRIBE_STRUCT(FileDifference, (), (resource, text, details, is_revocation))

struct FileDifferences {
  std::vector<FileDifference> differences{};  // Empty if the node has no apply file.
};
BOOST_DESCRIBE_STRUCT(FileDifferences, (), (differences))

// In the response to a request with a certificate that has changed a declared setting.
inline constexpr const char* kWarningHeader = "X-Predastore-Warning";

inline constexpr Endpoint<CompareApplyFile, FileDifferences> kCompareApplyFile{
    "POST", "/v1/apply-file/compare"};
inline constexpr Endpoint<Manifest, AppliedChanges> kPreviewApplyFile{"POST",
                                                                      "/v1/apply-file/preview"};

}  // namespace predastore::admin::api
