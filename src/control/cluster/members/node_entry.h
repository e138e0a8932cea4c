#pragma once

#include <cstdint>
#include <string>

#include "model/ids.h"
#include "model/layout.h"

namespace predastore::cluster {

// What is known of every node of the cluster, this one included.
struct NodeEntry {
  NodeId id;
  std::string name;
  std::string cluster_address;  // host:port, UDP
  std::string s3_address;
  std::string admin_address;
  bool has_meta = true;  // it has a replica of the metadata
  std::uint32_t drives =
      1;  // of the first ring, where a chunk has more shards than there are nodes
};

inline NodeRecord to_node_record(const NodeEntry& entry) {
  NodeRecord record;
  record.node = entry.id;
  record.name = entry.name;
  record.cluster_address = entry.cluster_address;
  record.s3_address = entry.s3_address;
  record.admin_address = entry.admin_address;
  record.is_voter = entry.has_meta;
  return record;
}

}  // namespace predastore::cluster
