#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "meta/topology_service.h"
#include "model/layout.h"
#include "repair/shape/pool_rings.h"

// Plans every change of a cluster's shape: which nodes there are, and where data belongs. Pure: it
// gets what is known and answers with the change, and with what speaks against it.
namespace predastore::repair {

struct ShapeNode {
  NodeId id;
  std::string name;
  bool is_up = false;
  bool is_voter = false;
  std::uint64_t used_bytes = 0;
  std::uint64_t room_bytes = 0;  // that moves may fill; clients' writes keep theirs
};

struct ShapeFacts {
  meta::Topology topology;
  std::vector<ShapeNode> nodes;  // those that have not departed
  std::vector<BucketRecord> buckets;
  std::vector<RingRecord> old_rings;  // of `default` that are kept, the youngest first
  DriveCounts drives;
  bool is_balancing = false;
  bool has_never_joined = false;  // the node to remove has not used its token, and has no data
};

enum class ShapeVerb : std::uint8_t { drain, activate, replace, remove, apply };

struct ShapeWish {
  ShapeVerb verb = ShapeVerb::apply;
  NodeId node{};         // of all but apply
  NodeId with{};         // of replace
  bool is_dead = false;  // of replace and remove: down, and for good
  RingRecord ring;       // of apply
  std::string staged;    // of apply: the setting that has the ring
};

// What an operator must say to have the change made all the same.
enum class Consent : std::uint8_t { force, lose_data };

struct Objection {
  Consent consent = Consent::force;
  std::string why;
  friend bool operator==(const Objection&, const Objection&) = default;
};

struct ShapePlan {
  meta::ShapeChange change;
  std::vector<Objection> objections;
  std::vector<std::string> notes;  // for people: what the change does not do
  // So many more nodes may fail, and all data can still be read.
  std::uint32_t failures_during = 0;
  std::uint32_t failures_after = 0;
};

// An error says why the change is impossible, and what the operator can do instead.
Result<ShapePlan> plan_shape(const ShapeFacts& facts, const ShapeWish& wish);

// The rings that a change replaces, that of `default` first.
std::vector<RingRecord> changed_rings(const meta::ShapeChange& change);

// What a ring moves, over all chunks; `is_estimate`: a part of them was looked at.
struct ShapeMoves {
  std::uint64_t chunks = 0;
  std::uint64_t shards = 0;
  std::uint64_t bytes = 0;
  std::map<NodeId, std::uint64_t> bytes_into;
  std::map<NodeId, std::uint64_t> bytes_out_of;
  bool is_estimate = false;
};

// Objects to moves that would leave a node less room than clients need. Counts net bytes.
void weigh_moves(const ShapeFacts& facts, const ShapeMoves& moves, ShapePlan* plan);

// Chunks that a node which is gone leaves with fewer shards than they need, on nodes that answer.
struct DataLeft {
  std::uint64_t chunks_short = 0;
  bool is_known = true;  // false: there was no time to look at all of them
};
void weigh_loss(const DataLeft& left, std::string_view node, ShapePlan* plan);

}  // namespace predastore::repair
