#pragma once

#include <cstdint>
#include <functional>

#include "env/clock.h"
#include "meta/meta_service.h"

// These functions move versions between the live and the retained rows of a standby bucket, and
// select their tags and locks.
// Each can be repeated after a failure. `bucket` has the current import epoch.
namespace predastore::standby {

struct RewindContext {
  Clock& clock;
  meta::MetaService& meta;
  // Called after each page, with its number of versions. An error ends the operation.
  std::function<Task<Result<void>>(std::uint64_t)> step{};
  // Of the standby. The history that a bucket has from an earlier standby does not count.
  std::int64_t started_ms = 0;
};

// What a rewind changes. Versions include delete markers.
struct RewindEffect {
  std::uint64_t hidden_versions = 0;
  std::uint64_t hidden_bytes = 0;
  std::uint64_t returning_versions = 0;
  std::uint64_t changed_attributes = 0;  // versions that get earlier tags or locks
  friend bool operator==(const RewindEffect&, const RewindEffect&) = default;
};

// Leaves exactly those versions live that existed at `to_ms`, with their tags and locks. The bucket
// then accepts no changes from its source. Conflict for a time before its horizon.
Task<Result<void>> rewind_bucket(const RewindContext* context, BucketRecord bucket,
                                 std::int64_t to_ms);
// Returns a rewound bucket to its latest state, from which it can follow its source again. Does
// nothing to another bucket.
Task<Result<void>> end_rewind(const RewindContext* context, BucketRecord bucket);

// These two are for a bucket that is not rewound to another time. If its index of changes covers
// `to_ms`, they read no older version.

// Has the result of rewind_bucket().
Task<Result<void>> rewind_for_promotion(const RewindContext* context, BucketRecord bucket,
                                        std::int64_t to_ms);
// Changes nothing. After an error, `effect` has the counts so far.
Task<Result<void>> preview_rewind(const RewindContext* context, BucketRecord bucket,
                                  std::int64_t to_ms, RewindEffect* effect);

}  // namespace predastore::standby
