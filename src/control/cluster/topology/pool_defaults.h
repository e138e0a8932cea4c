#pragma once

#include "cluster/health/peers.h"
#include "meta/topology_service.h"

namespace predastore::cluster {

// The defaults that the pools should have. New buckets bypass their pool while only others allow
// parity, unless an operator has selected it. Pure.
meta::PoolChange plan_pool_defaults(const meta::Topology& topology, const NodeStatuses& statuses,
                                    bool is_rs_automatic);

}  // namespace predastore::cluster
