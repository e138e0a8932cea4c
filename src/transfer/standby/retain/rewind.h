#pragma once

#include <cstdint>
#include <functional>

#include "env/clock.h"
#include "meta/meta_service.h"

// These functions only move versions between the live and the retained rows of a standby bucket.
// Each can be repeated after a failure. `bucket` has the current import epoch.
namespace predastore::standby {

struct RewindContext {
  Clock& clock;
  meta::MetaService& meta;
  // Called after each page, with the number of versions moved. An error ends the operation.
  std::function<Task<Result<void>>(std::uint64_t)> step{};
};

// Leaves exactly those versions live that existed at `to_ms`. The bucket then accepts no changes
// from its source. Conflict for a time before its horizon.
Task<Result<void>> rewind_bucket(const RewindContext* context, BucketRecord bucket,
                                 std::int64_t to_ms);
// Returns a rewound bucket to its latest state, from which it can follow its source again. Does
// nothing to another bucket.
Task<Result<void>> end_rewind(const RewindContext* context, BucketRecord bucket);
// For a promotion: undoes the removals and delete markers after `after_ms`, and keeps all objects.
// A rewound bucket stays at its time.
Task<Result<void>> undo_deletions(const RewindContext* context, BucketRecord bucket,
                                  std::int64_t after_ms);
// Whether undo_deletions() may have something to do. A replaced version counts too.
Task<Result<bool>> has_deletions(const RewindContext* context, BucketRecord bucket,
                                 std::int64_t after_ms);

}  // namespace predastore::standby
