#pragma once

#include "meta/bucket_service.h"
#include "meta/object_service.h"
#include "meta/repair_service.h"
#include "meta/settings_service.h"
#include "meta/topology_service.h"

namespace predastore::meta {

// The metadata of the cluster, one interface for each kind of user. A class that needs one of them
// takes that one; this is for those that need several. Their methods are not virtual: they convert
// between structs and messages, and call Client.
//
// Every write returns after its command was committed by a majority and applied; every read is
// linearizable. Errors of writes: Conflict (precondition, detail "If-Match" or "If-None-Match"),
// NotFound (detail "bucket" or "upload" or "key" or "part"), AlreadyExists, InvalidArgument (detail
// "part order" or "part too small" where it is the client's list of parts), StaleEpoch (detail
// "write epoch" or "ring epoch"), NoSpace (detail "quota": the bucket's), Unavailable (nothing
// happened, come again: SlowDown or no leader), TimedOut and Internal (outcome unknown). If-Match
// on a key that is not there is NotFound "key". Used on one loop.
class MetaService : public virtual BucketService,
                    public virtual ObjectService,
                    public virtual RepairService,
                    public virtual TopologyService,
                    public virtual SettingsService {};

}  // namespace predastore::meta
