#pragma once

#include <span>

#include "admin/route.h"
#include "standby/control/start.h"

namespace predastore::features {

std::span<const admin::FeatureRoute<standby::ControlContext>> standby_routes();

}  // namespace predastore::features
