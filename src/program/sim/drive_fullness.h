#pragma once

#include <cstddef>
#include <cstdint>

#include "sim/cluster.h"

// Gives simulated drives a size, so that the little data of a run fills them.
namespace predastore::sim {

// From 0.10 to 0.85.
double draw_fullness(std::uint64_t seed);

// The watermarks of each drive become 85 % and 95 % of `bytes`, as on a drive that is too large for
// its fixed reserve to matter.
void resize_drives(Cluster& cluster, std::size_t drive_count, std::uint64_t bytes);
void remove_drive_limits(Cluster& cluster);

std::uint64_t shard_bytes_on(const SimDisk& disk, std::size_t drive);
std::uint64_t shard_bytes_on_fullest_drive(Cluster& cluster, std::size_t drive_count);

}  // namespace predastore::sim
