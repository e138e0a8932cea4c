#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "model/layout.h"

namespace predastore::meta {

// Decided in apply, on the replicated state. `etag` without quotes.
struct Precondition {
  std::optional<std::string> if_match;  // an etag or "*"
  bool if_none_match_any = false;       // If-None-Match: *
};

// Whether a write may replace or delete `current` (none: there is no object of that key). Decided
// in apply; a gateway asks before it takes a body that would be refused. Conflict or NotFound, with
// the details that MetaService promises.
Result<void> check_precondition(const std::optional<ObjectRecord>& current,
                                const Precondition& precondition);

}  // namespace predastore::meta
