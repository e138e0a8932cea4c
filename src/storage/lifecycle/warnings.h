#pragma once

#include <string>
#include <vector>

#include "meta/lifecycle_status.h"

namespace predastore::lifecycle {

// What `predastore status` reports about lifecycle.
std::vector<std::string> warnings_of(const meta::LifecycleStatus& status);

}  // namespace predastore::lifecycle
