#pragma once

#include "cluster/health/report.h"
#include "ring/capacity.h"

// The inputs of ring/capacity.h and ring/fit.h, from what nodes report. Drives that are leaving do
// not count, and the drives of one file system share its free space. Pure.
namespace predastore::cluster {

// The free space on the working drives of the nodes that are up, including reclaimable bytes.
ring::Rooms free_rooms(const ClusterReport& report);

// The space that the drives would have if they were empty. Omits a node that is down or has a
// failed drive: its size is unknown until the drive is replaced or removed.
ring::Rooms empty_rooms(const ClusterReport& report);

}  // namespace predastore::cluster
