#pragma once

#include "features/features.h"

namespace predastore::features {

// The admin routes and the health check of replication.
void attach_replication_routes(Registry& registry, const Host& host);

}  // namespace predastore::features
