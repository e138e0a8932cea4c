#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "meta/meta_service.h"

// Lists and restores retained versions for the operator, one page per call. A token continues the
// previous call with the same selection, and is empty at the start and at the end.
namespace predastore::standby {

struct RetainedSelection {
  std::string bucket{};
  std::string prefix{};
  bool is_single_key = false;           // `prefix` is a complete key
  std::optional<std::int64_t> at_ms{};  // only versions that existed then
  std::string token{};
};

struct RetainedListing {
  std::vector<meta::ListedVersion> versions{};
  std::string token{};
};
Task<Result<RetainedListing>> list_retained(Clock* clock, meta::MetaService* meta,
                                            RetainedSelection selection);

struct RestoreRequest {
  RetainedSelection selection{};
  RetainedId id{};     // not 0: this version of the single key
  std::string into{};  // a prefix for the new keys
  bool accepts_other_owner = false;
};
struct RestoredPage {
  std::uint64_t objects = 0;
  std::vector<std::pair<std::string, Error>> skipped{};  // by key
  std::string token{};
};
// A page of the versions that the request restores, by key. They may have only their retained id.
Task<Result<RetainedListing>> choose_restored(Clock* clock, meta::MetaService* meta,
                                              RestoreRequest request);
// Conflict if some retained versions may belong to another account than their bucket.
Task<Result<void>> check_single_owner(meta::MetaService* meta, std::string bucket,
                                      Instant deadline);
// Turns the newest selected version of each key into a new object, unless the key has one.
// Conflict while the bucket is a standby.
Task<Result<RestoredPage>> restore_retained(Clock* clock, meta::MetaService* meta,
                                            RestoreRequest request);

}  // namespace predastore::standby
