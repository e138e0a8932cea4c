#pragma once

#include <string>

#include "env/clock.h"
#include "meta/meta_service.h"

// Why an automatic refit must wait. The leader and `status` apply the same rules.
namespace predastore::cluster {

// Empty if the refit may start. `is_urgent`: a node of the ring is nearly full.
Task<Result<std::string>> fetch_refit_obstacle(meta::MetaService* meta, RingRecord ring,
                                               bool is_urgent, WallTime now, Instant deadline);

}  // namespace predastore::cluster
