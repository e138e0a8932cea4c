#pragma once

#include <span>

#include "admin/route.h"
#include "features/features.h"
#include "standby/control/start.h"

namespace predastore::features {

std::span<const admin::FeatureRoute<standby::ControlContext>> standby_routes();

// The expiry of retained versions, and their routes.
void attach_standby_retention(Registry& registry, const Host& host, Shared& shared);

}  // namespace predastore::features
