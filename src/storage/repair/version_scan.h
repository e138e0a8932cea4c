#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "meta/object_service.h"

namespace predastore::repair {

// Pages through all versions of a bucket that hold data, also retained ones, by key. A version that
// exists during the entire scan is returned once. On one loop.
class VersionScan {
 public:
  // Starts after all versions of `after_key`. `meta` outlives the scan.
  VersionScan(meta::ObjectService& meta, std::string bucket, std::string after_key,
              std::uint32_t page_size);

  bool is_done() const { return is_done_; }
  // Empty if the page had only delete markers. NotFound: the bucket was deleted.
  Task<Result<std::vector<meta::ListedVersion>>> next(Instant deadline);
  // The last key of which all versions were returned. A later scan can resume after it.
  const std::string& completed_key() const { return completed_key_; }

 private:
  meta::ObjectService& meta_;
  meta::VersionQuery query_;
  std::string completed_key_;
  std::string last_key_;
  bool is_done_ = false;
};

}  // namespace predastore::repair
