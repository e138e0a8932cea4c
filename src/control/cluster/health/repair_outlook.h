#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/health/report.h"

// What repair is going to do, for `status`.
namespace predastore::cluster {

std::size_t working_drives(const NodeReport& node);

// Null unless the node is down or without drives, and the leader has recorded that.
const repair::Outage* outage_of(const ClusterReport& report, const NodeReport& node);
// The state that holds for chunks of the cluster's default scheme.
repair::OutageState rebuild_state_of(const ClusterReport& report, const repair::Outage& outage);
// Until the shards of the node are rebuilt elsewhere, if only the delay has to pass.
std::optional<std::uint64_t> seconds_until_rebuild(const ClusterReport& report,
                                                   const NodeReport& node);
bool is_in_maintenance(const ClusterReport& report, NodeId node);

// The longest rebuild of one drive while clients are active, by the budgets, the rate limit and the
// seeks that shards of the average size need. None if no drive holds shards that can be rebuilt.
std::optional<double> drive_rebuild_seconds(const ClusterReport& report);

// Whether the shards of any one drive of a pool can be rebuilt before that drive is replaced.
bool does_drive_rebuild_fit(const ClusterReport& part);
// Whether the other drives of its pool have the space for the shards that a failed drive held;
// none if they are too few to take any of them.
std::optional<bool> has_space_for(const ClusterReport& part, const NodeReport& node,
                                  const shard::DriveInfo& failed);

// Recommends a migration if a large cluster still stores chunks with one parity shard, although new
// buckets get more.
std::optional<std::string> migration_advice(const ClusterReport& report);

// Adds a warning for each node that is down or in maintenance mode. `parts`: pool_reports().
void check_outages(const ClusterReport& report, const std::vector<ClusterReport>& parts,
                   Health& health);

}  // namespace predastore::cluster
