#pragma once

#include "features/features.h"

namespace predastore::features {

// The admin routes of targets, and the health check of notifications.
void attach_targets(Registry& registry, const Host& host);

}  // namespace predastore::features
