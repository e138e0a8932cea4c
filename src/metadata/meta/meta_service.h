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
// linearizable. A rejected write has a Reason (base/reason.h) where callers act on it; If-Match on
// a missing key is Reason::no_key. After Unavailable nothing has happened. After TimedOut and
// Internal the outcome is unknown. Used on one loop.
class MetaService : public virtual BucketService,
                    public virtual ObjectService,
                    public virtual RepairService,
                    public virtual TopologyService,
                    public virtual SettingsService {};

}  // namespace predastore::meta
