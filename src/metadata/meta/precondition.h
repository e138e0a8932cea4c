#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "model/layout.h"

namespace predastore::meta {

// A version of the written key, as a copy onto itself has read it.
struct ExpectedVersion {
  std::string version_id;  // empty: the current version
  std::string digest;      // from guard_digest()
};

// Covers the identity of a version and all that a copy inherits from it, but not the location of
// its data. Log entries contain the result, so the computation must never change.
std::string guard_digest(const ObjectRecord& record);

// Decided in apply, on the replicated state. `etag` without quotes.
struct Precondition {
  std::optional<std::string> if_match;  // an etag or "*"
  bool if_none_match_any = false;       // If-None-Match: *
  // Only for PutObject. Fails with Reason::version_changed.
  std::optional<ExpectedVersion> source{};
};

// Whether a write may replace or delete `current` (none: there is no object of that key). Decided
// in apply; a gateway asks before it takes a body that would be refused. Conflict or NotFound, with
// the details that MetaService promises. Ignores `source`.
Result<void> check_precondition(const std::optional<ObjectRecord>& current,
                                const Precondition& precondition);

}  // namespace predastore::meta
