#pragma once

#include <cstdint>

#include "standby/control/snapshot.h"
#include "standby/retain/rewind.h"

// How a promotion returns one bucket to its complete time. See docs/internals/standby.md.
namespace predastore::standby {

struct PromotionPlan {
  std::int64_t to_ms = 0;  // 0: the bucket stays as it is
  RewindEffect effect{};
  MirrorNotes notes{};  // how the result may differ from a state of the source
};

// The arguments outlive this. Used on one loop.
class PromotionPlanner {
 public:
  PromotionPlanner(const MirrorContext& context, const RewindContext& rewinder,
                   const Snapshot& snapshot)
      : context_(context), rewinder_(rewinder), snapshot_(snapshot) {}

  // Changes nothing. After an error, `plan` has the time, and the effect so far.
  Task<Result<void>> fill(const BucketRecord* bucket, PromotionPlan* plan) const;
  // Stores the plan's notes, and rewinds the bucket. It can be repeated.
  Task<Result<void>> execute(const BucketRecord* bucket) const;
  // For a stop after a failed promotion: returns the bucket to its latest state, or stores a note.
  Task<Result<void>> undo(const BucketRecord* bucket) const;

 private:
  Task<Result<bool>> may_expose(const BucketRecord* bucket, const PromotionPlan* plan) const;

  const MirrorContext& context_;
  const RewindContext& rewinder_;
  const Snapshot& snapshot_;
};

}  // namespace predastore::standby
