#pragma once

#include <boost/describe/enum.hpp>
#include <climits>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "model/ids.h"
#include "model/pool.h"

// How many further failures the cluster survives. Every figure that it reports comes from here.
namespace predastore::cluster {

enum class Domain : std::uint8_t { drive, disk, node, zone };

// The drives that work now, and what fails together.
struct Layout {
  struct Drive {
    NodeId node;
    std::size_t disk = 0;  // unique in the cluster
    Pool pool{};
    DriveId id{};
    std::string place{};
  };
  struct Node {
    std::size_t zone = 0;                     // a node without a zone has its own
    std::vector<std::size_t> vital_drives{};  // the node stops with any of them
  };
  std::vector<Drive> drives;
  std::map<NodeId, Node> nodes;
};

struct Holder {
  NodeId node;
  std::optional<std::size_t> drive{};  // in Layout::drives; none: the node itself, such as its vote
};

enum class NeedKind : std::uint8_t {
  chunks,  // all those of one scheme
  queued_chunk,
  voters,      // up to here, a missing need makes the cluster unavailable
  new_voters,  // nodes that the only voter may promote at any moment
  metadata_copies,
  key,
  intact_data,  // only ever missing: chunks that have too few intact shards
  intact_metadata,
  placement,   // which shards or votes share a zone
  unverified,  // a check has not completed
};
BOOST_DESCRIBE_ENUM(NeedKind, chunks, queued_chunk, voters, new_voters, metadata_copies, key,
                    intact_data, intact_metadata, placement, unverified)

// Something that reads need: some holders, of which some may be lost. The worst choice among the
// holders counts that the two limits allow.
struct Need {
  NeedKind kind;
  int spare = 0;                  // negative: it is unavailable now
  std::vector<Holder> holders{};  // that are intact now; empty: any failure may be fatal
  int per_node_max = INT_MAX;
  int per_zone_max = INT_MAX;
  Domain smallest = Domain::drive;  // that it limits
};

struct Tolerance {
  int count = INT_MAX;
  NeedKind limit = NeedKind::chunks;  // why it is not higher
  // Vital drives whose loss alone is fatal, and to what. `count` is of the other drives or disks.
  std::map<std::size_t, NeedKind> except{};
};

Tolerance tolerance(const Layout& layout, std::span<const Need> needs, Domain domain);

// What two sets of needs tolerate together.
Tolerance weakest(Tolerance one, const Tolerance& other);

}  // namespace predastore::cluster
