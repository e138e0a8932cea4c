#pragma once

#include <string>
#include <vector>

#include "cluster/health/report.h"

// A pool is judged by the same rules as a cluster, from a report that omits all other pools.
namespace predastore::cluster {

// False if all drives are in `default`, or the metadata is unavailable.
bool has_pools(const ClusterReport& report);

// Has only the pool's drives, ring, schemes and chunks. Without pools, this is `report`.
ClusterReport pool_report(const ClusterReport& report, Pool pool);
// Of all pools, by name. Never empty.
std::vector<ClusterReport> pool_reports(const ClusterReport& report);

// The most shards of a new chunk that one node gets; at least 1.
std::uint32_t shards_on_one_node(const RingRecord& record, RsConfig rs);

// " in pool NAME" for messages, or nothing in a cluster without pools.
std::string in_pool(const ClusterReport& report);

}  // namespace predastore::cluster
