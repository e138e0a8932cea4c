#include "repair/shape/shape_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/count_text.h"
#include "base/shell_word.h"
#include "chunk/chunk_service.h"
#include "model/limits.h"
#include "repair/jobs/ring_change.h"
#include "ring/fit.h"

namespace predastore::repair {
namespace {

using meta::NodeState;

constexpr double kMiB = 1024.0 * 1024.0;

Error conflict(std::string why) { return make_error(ErrorCode::Conflict, std::move(why)); }

const ShapeNode* find(const ShapeFacts& facts, NodeId id) {
  const auto found = std::ranges::find(facts.nodes, id, &ShapeNode::id);
  return found == facts.nodes.end() ? nullptr : &*found;
}

// Quoted if necessary, because messages suggest commands.
std::string name_of(const ShapeFacts& facts, NodeId id) {
  const ShapeNode* node = find(facts, id);
  return node == nullptr ? fmt::format("{:016x}", id.value()) : shell_word(node->name);
}

bool is_up(const ShapeFacts& facts, NodeId id) {
  const ShapeNode* node = find(facts, id);
  return node != nullptr && node->is_up;
}

NodeState state_of(const ShapeFacts& facts, NodeId id) {
  return facts.topology.draining.contains(id) ? NodeState::draining : NodeState::active;
}

// What the node had in the youngest ring that names it.
std::vector<RingSlot> last_place(const ShapeFacts& facts, NodeId node) {
  std::vector<RingSlot> place;
  for (const RingRecord& ring : facts.old_rings) {
    for (const RingSlot& slot : ring.slots) {
      if (slot.node == node) place.push_back(slot);
    }
    if (!place.empty()) break;
  }
  return place;
}

// The same numbers of slots where they are free: then the same chunks come back.
RingRecord with_place(RingRecord ring, std::vector<RingSlot> place, NodeId node) {
  std::set<SlotId> used;
  for (const RingSlot& slot : ring.slots) used.insert(slot.slot);
  for (RingSlot& slot : place) {
    slot.node = node;
    if (used.contains(slot.slot)) slot.slot = SlotId{};
    while (used.contains(slot.slot)) slot.slot = next(slot.slot);
    used.insert(slot.slot);
    ring.slots.push_back(std::move(slot));
  }
  return ring;
}

// ---- one function for each verb

Result<void> drain(const ShapeFacts& facts, const ShapeWish& wish, ShapePlan& plan) {
  const RingRecord& ring = facts.topology.ring;
  if (names(ring, wish.node)) {
    PREDA_TRY(plan.change.ring, without_node(ring, wish.node));
  }
  plan.change.nodes.push_back({wish.node, state_of(facts, wish.node), NodeState::draining});
  return {};
}

Result<void> activate(const ShapeFacts& facts, const ShapeWish& wish, ShapePlan& plan) {
  const NodeState state = state_of(facts, wish.node);
  plan.change.nodes.push_back({wish.node, state, NodeState::active});
  if (names(facts.topology.ring, wish.node)) return {};
  std::vector<RingSlot> place;
  if (state == NodeState::draining) place = last_place(facts, wish.node);
  if (!place.empty()) {
    plan.change.ring = with_place(facts.topology.ring, std::move(place), wish.node);
    return {};
  }
  const std::string name = name_of(facts, wish.node);
  plan.notes.push_back(fmt::format(
      "node {0} receives no data because it is not in the ring: run `predastore ring assign {0}`",
      name));
  return {};
}

Result<void> check_dead(const ShapeFacts& facts, NodeId node) {
  if (!is_up(facts, node)) return {};
  return conflict("the node is up; drain it instead");
}

Result<void> replace(const ShapeFacts& facts, const ShapeWish& wish, ShapePlan& plan) {
  const std::string old_name = name_of(facts, wish.node);
  const std::string new_name = name_of(facts, wish.with);
  if (wish.node == wish.with) return conflict("a node cannot replace itself");
  if (!is_up(facts, wish.with)) return conflict("the new node is not up; start it first");
  if (facts.topology.draining.contains(wish.with))
    return conflict(
        fmt::format("node {0} is draining; run `predastore node activate {0}` first", new_name));
  if (wish.is_dead) {
    PREDA_CHECK(check_dead(facts, wish.node));
  }
  const RingRecord& ring = facts.topology.ring;
  if (names(ring, wish.node) && names(ring, wish.with))
    return make_error(
        ErrorCode::AlreadyExists,
        fmt::format("node {} is already in the ring. To move the data to the nodes of the ring, "
                    "run `predastore node {} {}{}`",
                    new_name, wish.is_dead ? "rm" : "drain", old_name,
                    wish.is_dead ? " --dead" : ""));
  if (names(ring, wish.node)) {
    PREDA_TRY(plan.change.ring, with_replaced(ring, wish.node, wish.with));
  } else {
    std::vector<RingSlot> place = last_place(facts, wish.node);
    if (place.empty())
      return conflict(
          fmt::format("node {} has no ring slot to take over; run `predastore ring assign {}` to "
                      "add the new node",
                      old_name, new_name));
    if (names(ring, wish.with))
      return make_error(ErrorCode::AlreadyExists, "the new node is already in the ring");
    plan.change.ring = with_place(ring, std::move(place), wish.with);
  }
  const NodeState to = wish.is_dead ? NodeState::departed : NodeState::draining;
  plan.change.nodes.push_back({wish.node, state_of(facts, wish.node), to});
  if (!wish.is_dead)
    plan.notes.push_back(
        fmt::format("when the job is done, run `predastore node rm {}`", old_name));
  return {};
}

Result<void> remove(const ShapeFacts& facts, const ShapeWish& wish, ShapePlan& plan) {
  const RingRecord& ring = facts.topology.ring;
  const bool is_named = names(ring, wish.node);
  if (wish.is_dead) {
    PREDA_CHECK(check_dead(facts, wish.node));
  } else if (is_named ||
             (!facts.topology.draining.contains(wish.node) && !facts.has_never_joined)) {
    return conflict(
        fmt::format("cannot remove node {0}: it has not been drained. Run `predastore node drain "
                    "{0}`, or pass --dead if it has failed permanently",
                    name_of(facts, wish.node)));
  }
  if (is_named) {
    PREDA_TRY(plan.change.ring, without_node(ring, wish.node));
  }
  plan.change.nodes.push_back({wish.node, state_of(facts, wish.node), NodeState::departed});
  return {};
}

Result<void> apply(const ShapeFacts& facts, const ShapeWish& wish, ShapePlan& plan) {
  plan.change.ring = wish.ring;
  plan.change.staged = wish.staged;
  std::set<NodeId> seen;
  for (const RingSlot& slot : wish.ring.slots) {
    if (!seen.insert(slot.node).second) continue;
    if (!names(facts.topology.ring, slot.node) && !is_up(facts, slot.node))
      return conflict("a new node of the ring is not up: " + name_of(facts, slot.node));
    if (facts.topology.draining.contains(slot.node))
      plan.change.nodes.push_back({slot.node, NodeState::draining, NodeState::active});
  }
  return {};
}

// ---- what holds for all of them

std::string text_of(RsConfig rs) { return fmt::format("{}+{}", rs.data_shards, rs.parity_shards); }

meta::Selections write_schemes(const ShapeFacts& facts) {
  const meta::Topology& topology = facts.topology;
  return meta::selections_of(topology.ring, topology.pools, facts.buckets, topology.classes);
}

// The verbs change the members. This gives each pool those that have drives in it.
void plan_pools(const ShapeFacts& facts, ShapePlan& plan) {
  if (!plan.change.ring || !involves_pools(facts.topology, facts.drives)) return;
  const meta::Selections selections = write_schemes(facts);
  const RingRecord members = std::exchange(*plan.change.ring, facts.topology.ring);
  for (RingRecord& ring : derive_rings({facts.topology, selections, facts.drives}, members)) {
    if (ring.pool.is_default()) {
      plan.change.ring = std::move(ring);
    } else {
      plan.change.pool_rings.push_back(std::move(ring));
    }
  }
}

// A pool with few nodes tolerates fewer failures without one of them.
void weigh_tolerance(const ShapeFacts& facts, const RingRecord& ring, ShapePlan& plan) {
  const RingRecord& current = *facts.topology.ring_of(ring.pool);
  for (const auto& [selection, user] : write_schemes(facts)) {
    if (selection.pool != ring.pool) continue;
    const std::uint32_t before = tolerated_node_failures(current, selection.rs);
    const std::uint32_t after = tolerated_node_failures(ring, selection.rs);
    if (after >= before) continue;
    plan.objections.push_back(
        {Consent::force,
         fmt::format("{} in the pool {} would tolerate fewer node failures ({} instead of {})",
                     user, ring.pool.name(), after, before)});
    return;
  }
}

// A write needs the quorum of its scheme among the nodes of the ring that are up.
void weigh_writes(const ShapeFacts& facts, const RingRecord& ring, ShapePlan& plan) {
  const auto up_in = [&facts](RingRecord record) {
    std::erase_if(record.slots,
                  [&facts](const RingSlot& slot) { return !is_up(facts, slot.node); });
    return meta::place_count(record);
  };
  const std::size_t before = up_in(*facts.topology.ring_of(ring.pool));
  const std::size_t after = up_in(ring);
  const char* unit = ring.algorithm_version == ring::kByDriveVersion ? "drives" : "nodes";
  for (const auto& [selection, user] : write_schemes(facts)) {
    if (selection.pool != ring.pool) continue;
    const RsConfig rs = selection.rs;
    const std::size_t needed = chunk::write_quorum(rs);
    if (before < needed || after >= needed) continue;
    std::string down;
    for (const NodeId node : holders_of(ring)) {
      if (!is_up(facts, node)) down += (down.empty() ? "" : ", ") + name_of(facts, node);
    }
    plan.objections.push_back(
        {Consent::force,
         fmt::format("writes to {} would stop: {} {} of the ring would be up, and {} "
                     "needs {}; down: {}",
                     user, after, unit, text_of(rs), needed, down)});
    return;
  }
}

// The number of voters that may fail without the loss of the quorum.
std::int64_t spare_voters(const ShapeFacts& facts, const std::set<NodeId>& voters) {
  const std::int64_t up =
      std::ranges::count_if(voters, [&facts](NodeId node) { return is_up(facts, node); });
  return up - std::ssize(voters) / 2 - 1;
}

// How many more nodes may fail without the loss of a chunk of the ring's pool.
std::int64_t spare_holders(const ShapeFacts& facts, const RingRecord& ring,
                           std::set<NodeId> holders) {
  std::set<RsConfig> schemes;
  for (const auto& [selection, user] : write_schemes(facts)) {
    if (selection.pool == ring.pool) schemes.insert(selection.rs);
  }
  if (facts.topology.pools.chunks.contains(ring.pool)) {
    for (const auto& [rs, count] : facts.topology.pools.chunks.at(ring.pool)) schemes.insert(rs);
  }
  std::int64_t spare = kParityShardsMax;
  for (const RsConfig rs : schemes)
    spare = std::min<std::int64_t>(spare, tolerated_node_failures(ring, rs));
  holders.merge(holders_of(ring));
  return spare -
         std::ranges::count_if(holders, [&facts](NodeId node) { return !is_up(facts, node); });
}

void count_failures(const ShapeFacts& facts, const ShapeWish& wish, ShapePlan& plan) {
  std::set<NodeId> voters;
  for (const ShapeNode& node : facts.nodes) {
    if (node.is_voter) voters.insert(node.id);
  }
  std::int64_t during = spare_voters(facts, voters);
  // A replacement takes over the vote, and a removed node loses it.
  if (wish.verb == ShapeVerb::replace && voters.erase(wish.node) > 0) voters.insert(wish.with);
  if (wish.verb == ShapeVerb::remove) voters.erase(wish.node);
  std::int64_t after = spare_voters(facts, voters);
  const std::vector<RingRecord> changed = changed_rings(plan.change);
  for (const RingRecord& ring : facts.topology.rings()) {
    const auto successor = std::ranges::find(changed, ring.pool, &RingRecord::pool);
    const std::int64_t then =
        spare_holders(facts, successor == changed.end() ? ring : *successor, {});
    during = std::min({during, then, spare_holders(facts, ring, facts.topology.draining)});
    after = std::min(after, then);
  }
  plan.failures_during = static_cast<std::uint32_t>(std::max<std::int64_t>(0, during));
  plan.failures_after = static_cast<std::uint32_t>(std::max<std::int64_t>(0, after));
}

}  // namespace

std::vector<RingRecord> changed_rings(const meta::ShapeChange& change) {
  std::vector<RingRecord> rings = change.pool_rings;
  if (change.ring) rings.insert(rings.begin(), *change.ring);
  return rings;
}

Result<ShapePlan> plan_shape(const ShapeFacts& facts, const ShapeWish& wish) {
  ShapePlan plan;
  plan.change.from = facts.topology.ring.epoch;
  plan.change.departed_count = static_cast<std::uint32_t>(std::ranges::count_if(
      facts.topology.nodes, [](const NodeRecord& node) { return node.is_departed; }));
  Result<void> planned;
  switch (wish.verb) {
    case ShapeVerb::drain: planned = drain(facts, wish, plan); break;
    case ShapeVerb::activate: planned = activate(facts, wish, plan); break;
    case ShapeVerb::replace: planned = replace(facts, wish, plan); break;
    case ShapeVerb::remove: planned = remove(facts, wish, plan); break;
    case ShapeVerb::apply: planned = apply(facts, wish, plan); break;
  }
  PREDA_CHECK(planned);
  plan_pools(facts, plan);
  const meta::Topology& topology = facts.topology;
  for (const RingRecord& ring : changed_rings(plan.change)) {
    PREDA_CHECK(ring::Ring::make(ring));
    const RingRecord* before = topology.ring_of(ring.pool);
    if (before == nullptr) continue;
    if (!topology.has_pools() || meta::place_count(ring) < meta::place_count(*before)) {
      PREDA_CHECK(meta::check_ring_fits(ring, topology.pools, write_schemes(facts)));
    }
    weigh_writes(facts, ring, plan);
    if (topology.has_pools()) weigh_tolerance(facts, ring, plan);
  }
  count_failures(facts, wish, plan);
  return plan;
}

void weigh_moves(const ShapeFacts& facts, const ShapeMoves& moves, ShapePlan* plan) {
  if (!plan->change.ring) return;
  const std::set<NodeId> before = holders_of(facts.topology.ring);
  const std::set<NodeId> after = holders_of(*plan->change.ring);
  const bool only_grows = after != before && std::ranges::includes(after, before);
  for (const auto& [id, incoming] : moves.bytes_into) {
    const std::uint64_t outgoing = moves.bytes_out_of.contains(id) ? moves.bytes_out_of.at(id) : 0;
    const std::uint64_t bytes = incoming - std::min(incoming, outgoing);
    const ShapeNode* node = find(facts, id);
    if (node != nullptr && !node->is_up && incoming > 0)
      plan->notes.push_back(fmt::format(
          "node {} is down and would receive data; the job cannot finish until it is up",
          node->name));
    if (node == nullptr || !node->is_up || bytes <= node->room_bytes) continue;
    std::string why = fmt::format("node {} would receive {:.1f} MiB but has space for {:.1f} MiB",
                                  node->name, static_cast<double>(bytes) / kMiB,
                                  static_cast<double>(node->room_bytes) / kMiB);
    const auto slot = std::ranges::find(plan->change.ring->slots, id, &RingSlot::node);
    // No weight would be better, and the job never fills the space that is kept for clients.
    if (facts.is_balancing && only_grows && after.contains(id) && !ring::is_pinned(*slot)) {
      plan->notes.push_back(why + "; the job moves what fits, and needs more capacity to finish");
      continue;
    }
    const bool is_new = !names(facts.topology.ring, id);
    if (is_new && slot != plan->change.ring->slots.end()) {
      const auto weight = static_cast<std::uint64_t>(0.9 * static_cast<double>(slot->weight) *
                                                     static_cast<double>(node->room_bytes) /
                                                     static_cast<double>(bytes));
      if (weight > 0) why += fmt::format("; its space allows a weight of {}", weight);
    }
    plan->objections.push_back({Consent::force, std::move(why)});
  }
}

void weigh_loss(const DataLeft& left, std::string_view node, ShapePlan* plan) {
  if (left.chunks_short > 0) {
    plan->objections.push_back(
        {Consent::lose_data,
         fmt::format("without node {}, {}{} would have too few shards on nodes that are up. "
                     "Start it, or other nodes that are down, and wait until `predastore heal "
                     "status` shows no pending repairs",
                     node, left.is_known ? "" : "at least ",
                     count_text(left.chunks_short, "chunk", "chunks"))});
  } else if (!left.is_known) {
    plan->objections.push_back(
        {Consent::lose_data,
         fmt::format(
             "timed out checking whether chunks would have too few shards without node {}. Start "
             "other nodes that are down, and wait until the rebalance and repair have finished",
             node)});
  }
}

}  // namespace predastore::repair
