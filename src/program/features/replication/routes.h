#pragma once

#include "admin/api/targets.h"
#include "admin/route.h"
#include "features/features.h"

namespace predastore::features {

// The admin routes and the health check of replication.
void attach_replication_routes(Registry& registry, const Host& host);

// `target discard` and `target rm` for the replication destinations of the target in the path.
// Removes their rules and pending changes, and nothing at the destination. Empty if there are none.
Task<Result<admin::api::DiscardedEvents>> remove_destinations(const admin::Call& call,
                                                              admin::api::DiscardEvents request);

}  // namespace predastore::features
