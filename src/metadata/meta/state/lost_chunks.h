#pragma once

#include <vector>

#include "meta/state/transaction.h"

namespace predastore::meta {

// Whether too few shards are neither missing nor reported as damaged. Repair may still disprove a
// report.
bool is_chunk_lost(State& state, const ObjectId& object_id, ChunkIndex index);

// Fails with Reason::part_lost if a part has a lost chunk. Parts can wait for days before a command
// adopts them, and their sender may discard its copy once that command succeeds.
Result<void> check_staged_parts(Transaction& txn, const std::vector<ObjectPart>& parts);

}  // namespace predastore::meta
