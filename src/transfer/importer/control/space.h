#pragma once

#include <cstdint>
#include <vector>

#include "meta/meta_service.h"

// Estimates whether an import fits on the drives.
namespace predastore::importer {

struct SpaceModel {
  RsConfig rs{};
  std::uint64_t inline_max_bytes = 0;
  std::uint64_t metadata_copies = 1;

  static SpaceModel of(const meta::ClusterState& cluster, RsConfig scheme);
  // What a version takes on all drives, with parity and metadata, and without compression.
  std::uint64_t stored_bytes(std::string_view key, std::uint64_t size_bytes) const;
};

// How much of the nodes' free space new chunks can fill, if one node stores at most `node_share`
// of each chunk. A node with much more space than the others cannot use all of it.
std::uint64_t usable_free_bytes(std::vector<std::uint64_t> free_by_node, double node_share);

}  // namespace predastore::importer
