#pragma once

#include "features/features.h"

namespace predastore::features {

std::span<const admin::FeatureRoute<Shared>> kms_routes();

}  // namespace predastore::features
