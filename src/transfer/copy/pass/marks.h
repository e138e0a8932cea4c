#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "copy/pass/listings.h"

namespace predastore::importer {

// The local versions that one pass has found deleted at the source. They save the next pass its
// requests, and restrict a removal to the versions that were counted. Only the leader's memory
// holds them, because any pass can find them again.
class Marks {
 public:
  void add(const SourceVersion& version) {
    amount_ += {1, version.size_bytes};
    if (fingerprints_.size() < kRememberedMax) fingerprints_.push_back(fingerprint(version));
  }
  // After the last add(), and before contains().
  void seal(bool covers_bucket) {
    std::ranges::sort(fingerprints_);
    covers_bucket_ = covers_bucket;
  }

  bool contains(const SourceVersion& version) const {
    return std::ranges::binary_search(fingerprints_, fingerprint(version));
  }
  const Amount& amount() const { return amount_; }
  bool covers_bucket() const { return covers_bucket_; }
  bool contains_all() const { return covers_bucket_ && fingerprints_.size() == amount_.versions; }

 private:
  static constexpr std::size_t kRememberedMax = std::size_t{4} << 20;  // 32 MiB

  static std::uint64_t fingerprint(const SourceVersion& version) {
    return fingerprint_of(version.key + '\0' + version.version_id + '\0' + version.etag + '\0' +
                          std::to_string(version.last_modified_ms));
  }

  std::vector<std::uint64_t> fingerprints_;
  Amount amount_;
  bool covers_bucket_ = false;
};

}  // namespace predastore::importer
