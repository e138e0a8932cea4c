#pragma once

#include <optional>

#include "access/bucket/decide.h"

// The two exceptions that a standby adds to the access decision: its key at the source, and the
// source's identities at the standby. See docs/reference/standby_access.md.
namespace predastore::access {

// Whether an Allow statement has policy::kStandbyAction without a wildcard.
bool names_standby_action(const policy::Policy& policy);

// Sets is_mirrored, and denies everything but S3 reads and sessions.
void restrict_mirrored(Identity& identity);

// None if the ordinary decision applies.
std::optional<policy::Decision> decide_for_standby(const AccessState& state,
                                                   const Identity& identity,
                                                   const BucketAction& request,
                                                   const policy::Context& context);

}  // namespace predastore::access
