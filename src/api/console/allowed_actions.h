#pragma once

#include <string>
#include <vector>

#include "admin/route.h"

namespace predastore::console {

// The sorted actions for which the page shows pages and buttons. Each request is still authorized.
std::vector<std::string> allowed_actions(std::span<const admin::Route> routes,
                                         const admin::Caller& caller,
                                         const access::AccessState& state);

}  // namespace predastore::console
