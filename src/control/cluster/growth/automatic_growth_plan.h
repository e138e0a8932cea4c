#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/health/node_status.h"
#include "meta/topology_service.h"
#include "model/layout.h"
#include "repair/shape/pool_rings.h"

namespace predastore::cluster {

// So many nodes come into the ring by themselves. With three of them any one may fail; from then on
// operators decide (`ring assign`).
inline constexpr std::size_t kAutomaticNodes = 3;

using meta::holder_count;
using meta::place_count;
using repair::by_node;

// Nodes that may hold chunks of any pool, by the ring of `default`.
std::size_t member_count(const RingRecord& ring);

// The ring with so many drives of its nodes; none when nothing changes. A node that is alone may
// make it a ring by drive. Nodes that are not in `drives` keep theirs.
std::optional<RingRecord> with_drives(RingRecord ring,
                                      const std::map<NodeId, std::uint32_t>& drives);

// Nodes that wait for a place in the ring: they are registered, and nobody drains them. None when
// the ring has enough.
std::vector<NodeId> waiting_nodes(const meta::Topology& topology,
                                  std::size_t nodes_max = kAutomaticNodes);

// Whether a bucket (or a chunk) has an automatic scheme of a smaller cluster than the one that
// `now` is of.
bool is_outgrown(RsConfig rs, RsConfig now);

// Whether the places of `ring` have room for what is stored, each up to `share` of what it has,
// when its chunks have the scheme `now` instead of `before`. Of nodes that do not answer nothing
// counts.
bool has_room_to_grow(const RingRecord& ring, const std::map<NodeId, NodeStatus>& nodes,
                      RsConfig before, RsConfig now, double share);

// Whether the nodes or drives are so unequal that 1+1 stores clearly more than 2+1, which tolerates
// no more failures. None if a node has not responded or a drive has not reported its capacity.
std::optional<bool> is_mirroring_larger(const RingRecord& ring,
                                        const std::map<NodeId, NodeStatus>& nodes);

// Chunks that a migration has left, or that uploads have made since: they have an outgrown scheme,
// and no bucket or storage class has that.
bool has_outgrown_chunks(const meta::Topology& topology, const std::vector<BucketRecord>& buckets,
                         RsConfig now);

}  // namespace predastore::cluster
