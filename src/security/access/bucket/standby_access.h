#pragma once

#include <optional>

#include "access/bucket/decide.h"

// The exceptions that a standby adds to the access decision: its key at the source, the source's
// identities at the standby, and withheld reads. See docs/reference/second_site.md.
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

// For a request that the ordinary decision allows. None unless it has to wait.
std::optional<policy::Decision> withhold_read(const AccessState& state, const Identity& identity,
                                              const BucketAction& request);
// Whether withhold_read() has made this decision.
bool is_withheld_read(const policy::Decision& decision);

}  // namespace predastore::access
