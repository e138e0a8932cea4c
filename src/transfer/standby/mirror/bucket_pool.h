#pragma once

#include <optional>

#include "standby/mirror/bucket_state.h"
#include "standby/mirror/mirror.h"

namespace predastore::standby {

// Selects the local pool named `state->pool` for the bucket's new objects, unless the operator has
// chosen another. `followed` is that field's value after the previous call. A pool that cannot be
// used becomes a note, and the next call tries it again.
Task<Result<void>> follow_pool(const MirrorContext* context, BucketRecord bucket,
                               std::optional<Pool> followed, BucketState* state);

}  // namespace predastore::standby
