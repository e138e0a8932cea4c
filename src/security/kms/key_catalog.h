#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kms/key_records.h"
#include "kms/key_report.h"
#include "meta/settings_service.h"

namespace predastore::kms {

struct BucketKeyPage {
  std::vector<BucketKey> keys;
  std::string next;  // the `after` of the next page; empty on the last one
};

// Reads and writes the records of key_records.h. Every write is a compare-and-set.
//
// A bucket key is only ever stored under the current version of its master key. An older version
// that wraps no bucket key therefore never will again, and can be retired.
class KeyCatalog {
 public:
  explicit KeyCatalog(meta::SettingsService& meta) : meta_(meta) {}

  Task<Result<std::vector<MasterKey>>> list_keys(Instant deadline);  // by name
  Task<Result<std::optional<MasterKey>>> find_key(std::string name, Instant deadline);
  // `change` gets the stored key, without versions if there is none. It runs again after a
  // concurrent change.
  using Change = std::function<Result<void>(MasterKey&)>;
  Task<Result<MasterKey>> change_key(std::string name, Change change, Instant deadline);

  // Includes the keys of deleted buckets.
  Task<Result<BucketKeyPage>> list_bucket_keys(std::string after, std::uint32_t count_max,
                                               Instant deadline);
  Task<Result<std::map<VersionName, std::uint64_t>>> count_bucket_keys(Instant deadline);
  // `id` is a BucketKey::id or a slot. Returns the key in that slot, which may have another id.
  Task<Result<std::optional<BucketKey>>> find_bucket_key(std::string id, Instant deadline);
  // Conflict if the slot does not hold `replaced`, or if the master key has a newer version.
  Task<Result<void>> put_bucket_key(BucketKey key, std::optional<BucketKey> replaced,
                                    Instant deadline);

 private:
  meta::SettingsService& meta_;
};

// The id of a bucket key is its slot, which this computes, followed by random digits. A bucket
// whose key was written off continues with the next generation.
inline constexpr std::size_t kBucketKeySlotDigits = 16;
std::string bucket_key_slot(Incarnation incarnation, std::string_view master_key,
                            std::uint32_t generation = 0);

}  // namespace predastore::kms
