#include "sim/drive_fullness.h"

#include <algorithm>

#include "shard/store/shard_store.h"
#include "sim/node_program.h"
#include "sim/random.h"

namespace predastore::sim {

double draw_fullness(std::uint64_t seed) {
  SimRandom random{SimRandom::derive(seed, "fullness")};
  return static_cast<double>(random.between(10, 85)) / 100;
}

void resize_drives(Cluster& cluster, std::size_t drive_count, std::uint64_t bytes) {
  for (std::size_t machine = 0; machine < cluster.size(); ++machine) {
    for (std::size_t drive = 0; drive < drive_count; ++drive)
      cluster.disk(machine).drive_capacities[NodeProgram::drive_directory(drive)] =
          shard::kDriveReserveBytes + bytes * 95 / 100;
  }
}

void remove_drive_limits(Cluster& cluster) {
  for (std::size_t machine = 0; machine < cluster.size(); ++machine)
    cluster.disk(machine).drive_capacities.clear();
}

std::uint64_t shard_bytes_on(const SimDisk& disk, std::size_t drive) {
  return disk.used_bytes(NodeProgram::drive_directory(drive) + "/shards");
}

std::uint64_t shard_bytes_on_fullest_drive(Cluster& cluster, std::size_t drive_count) {
  std::uint64_t most = 0;
  for (std::size_t machine = 0; machine < cluster.size(); ++machine) {
    for (std::size_t drive = 0; drive < drive_count; ++drive)
      most = std::max(most, shard_bytes_on(cluster.disk(machine), drive));
  }
  return most;
}

}  // namespace predastore::sim
