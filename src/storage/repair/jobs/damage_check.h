#pragma once

#include "meta/repair_service.h"

namespace predastore::repair {

// A read gets NotFound both if shards are lost and if its layout is out of date. This tells them
// apart: Corruption if `layout` is still current, Conflict if it was replaced, and NotFound if the
// chunk was deleted. Other errors are returned unchanged. `meta` outlives the call.
Task<Error> check_for_damage(meta::RepairService* meta, ChunkLayout layout, Error error,
                             Instant deadline);

}  // namespace predastore::repair
