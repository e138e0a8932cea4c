#pragma once

#include <map>
#include <memory>
#include <string>

#include "sim/cluster.h"

namespace predastore::sim {

// The drives that hold the active metadata of a cluster of NodePrograms. Each function requires
// that the machine is up.
class MetadataDrives {
 public:
  explicit MetadataDrives(Cluster& cluster) : cluster_(cluster) {}

  std::string directory(std::size_t machine) const;  // changes with a failover
  // The node reports that a passive copy can replace the active one.
  bool has_spare_copy(std::size_t machine) const;
  // Three or more nodes vote, and all of them are up and have the same Raft configuration.
  bool has_spare_voter(std::size_t machine) const;
  // The node cannot use its replica without its data drives.
  bool depends_on_data_drives(std::size_t machine) const;
  // A drive still records that only this node has the metadata.
  bool has_standalone_record(std::size_t machine) const;

  bool has_snapshot(std::size_t machine) const;
  void take_snapshot(std::size_t machine);

  // These kill the node. Only lose_with_shards() changes the data drive on the same disk.
  void roll_back(std::size_t machine);  // consumes the snapshot
  void lose(std::size_t machine);
  void lose_with_shards(std::size_t machine);

 private:
  void replace(std::size_t machine, const std::shared_ptr<SimDisk::Inode>& contents);

  Cluster& cluster_;
  // By machine and directory.
  std::map<std::pair<std::size_t, std::string>, std::shared_ptr<SimDisk::Inode>> snapshots_;
};

}  // namespace predastore::sim
