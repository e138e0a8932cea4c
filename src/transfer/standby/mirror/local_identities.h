#pragma once

#include <string>

#include "standby/mirror/identity_plan.h"

namespace predastore::standby {

// Marks the local identities that the source owns as mirrored, so that plan_mirroring() replaces or
// removes them: those with the name of one in `source`, the keys of such users, and keys whose
// secret the source has revoked. The plan has a note for each. Root keys of the first account stay
// local, as does `root_key`, the id in the nodes' environment. Other local identities keep their
// permissions, through copies of the groups and policies that are replaced.
IdentityPlan plan_replacement(const access::AccessState& local, const NamedValues& source,
                              const std::string& root_key);

}  // namespace predastore::standby
