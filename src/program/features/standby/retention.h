#pragma once

#include "features/features.h"

namespace predastore::features {

// The expiry of retained versions, and their routes.
void attach_standby_retention(Registry& registry, const Host& host);

}  // namespace predastore::features
