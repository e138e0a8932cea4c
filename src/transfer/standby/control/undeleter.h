#pragma once

#include <optional>
#include <set>
#include <string>

#include "standby/control/snapshot.h"
#include "standby/mirror/mirror.h"
#include "standby/retain/rewind.h"

namespace predastore::standby {

// For one attempt at a promotion: undoes the deletions after the complete time, except where the
// objects could get readers that they never had. The arguments outlive this. Used on one loop.
class Undeleter {
 public:
  Undeleter(const MirrorContext& context, const RewindContext& rewinder, const Snapshot& snapshot)
      : context_(context), rewinder_(rewinder), snapshot_(snapshot) {}

  // Stores a note if it leaves deletions in place. It can be repeated.
  Task<Result<void>> undelete(BucketRecord bucket);

 private:
  // Empty unless the bucket must keep its deletions.
  Task<Result<std::string>> describe_access_change(const BucketRecord* bucket);

  const MirrorContext& context_;
  const RewindContext& rewinder_;
  const Snapshot& snapshot_;
  std::optional<std::set<std::string>> changed_accounts_;
};

}  // namespace predastore::standby
