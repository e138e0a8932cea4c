#include "importer/control/space.h"

#include <algorithm>
#include <functional>
#include <numeric>

#include "model/limits.h"

namespace predastore::importer {
namespace {

constexpr std::uint64_t kVersionMetadataBytes = 320;  // a record and a layout, without the key

}  // namespace

SpaceModel SpaceModel::of(const meta::ClusterState& cluster, RsConfig scheme) {
  const auto voters = std::ranges::count_if(
      cluster.nodes, [](const NodeRecord& node) { return node.is_voter && !node.is_departed; });
  SpaceModel model{scheme, 0, std::max<std::uint64_t>(1, static_cast<std::uint64_t>(voters))};
  // Objects are inline only if the metadata tolerates as many failures as the scheme.
  if ((model.metadata_copies - 1) / 2 >= scheme.parity_shards)
    model.inline_max_bytes = cluster.inline_max_bytes;
  return model;
}

std::uint64_t SpaceModel::stored_bytes(std::string_view key, std::uint64_t size_bytes) const {
  const std::uint64_t metadata_bytes = (kVersionMetadataBytes + key.size()) * metadata_copies;
  if (size_bytes <= inline_max_bytes) return metadata_bytes + size_bytes * metadata_copies;
  // A parity shard is as long as the longest data shard, which consists of whole blocks.
  const std::uint64_t row_bytes = std::uint64_t{rs.data_shards} * kBlockSizeBytes;
  const std::uint64_t rows = (size_bytes + row_bytes - 1) / row_bytes;
  const std::uint64_t shard_bytes = std::min<std::uint64_t>(size_bytes, rows * kBlockSizeBytes);
  return metadata_bytes + size_bytes + shard_bytes * rs.parity_shards;
}

// If the largest nodes take their full share, the others must hold the remainder.
std::uint64_t usable_free_bytes(std::vector<std::uint64_t> free_by_node, double node_share) {
  std::ranges::sort(free_by_node, std::greater{});
  std::uint64_t others =
      std::accumulate(free_by_node.begin(), free_by_node.end(), std::uint64_t{0});
  auto usable = static_cast<double>(others);
  double remainder = 1;
  for (const std::uint64_t largest : free_by_node) {
    others -= largest;
    remainder -= node_share;
    if (remainder < 1e-6) break;
    usable = std::min(usable, static_cast<double>(others) / remainder);
  }
  return static_cast<std::uint64_t>(usable);
}

}  // namespace predastore::importer
