#pragma once

#include <string>
#include <vector>

#include "access/identity/access_state.h"
#include "admin/api/access.h"

// A standby and its source can use one manifest, because the standby skips what it copies.
namespace predastore::admin {

// Removes the identities that follow the source, and those that refer to one. Returns them as
// "KIND NAME".
std::vector<std::string> remove_followed_identities(const access::AccessState& state,
                                                    const std::string& account_id,
                                                    api::Manifest& manifest);
// Leaves the settings that each site chooses itself. Returns whether there were others.
bool remove_followed_settings(api::BucketSettings& settings);

}  // namespace predastore::admin
