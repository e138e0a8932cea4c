#pragma once

#include "standby/mirror/mirror.h"

// The source's side of a switchover. Every function can be repeated.
namespace predastore::standby {

// Once this succeeds, the cluster commits no further write. Conflict if it is a standby.
Task<Result<void>> demote_cluster(MirrorContext context);
// Conflict if a standby has announced its promotion.
Result<void> check_no_successor(const Demotion& demotion);
// Unless forced, Conflict if a standby does not confirm within seconds that it still follows.
Task<Result<void>> undo_demotion(MirrorContext context, bool is_forced);

}  // namespace predastore::standby
