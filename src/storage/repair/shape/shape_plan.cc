#include "repair/shape/shape_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "chunk/chunk_service.h"
#include "model/limits.h"
#include "repair/jobs/ring_change.h"
#include "ring/ring.h"

namespace predastore::repair {
namespace {

using meta::NodeState;

constexpr double kMiB = 1024.0 * 1024.0;

Error conflict(std::string why) { return make_error(ErrorCode::Conflict, std::move(why)); }

const ShapeNode* find(const ShapeFacts& facts, NodeId id) {
  const auto found = std::ranges::find(facts.nodes, id, &ShapeNode::id);
  return found == facts.nodes.end() ? nullptr : &*found;
}

std::string name_of(const ShapeFacts& facts, NodeId id) {
  const ShapeNode* node = find(facts, id);
  return node == nullptr ? fmt::format("{:016x}", id.value()) : node->name;
}

bool is_up(const ShapeFacts& facts, NodeId id) {
  const ShapeNode* node = find(facts, id);
  return node != nullptr && node->is_up;
}

NodeState state_of(const ShapeFacts& facts, NodeId id) {
  return facts.topology.draining.contains(id) ? NodeState::draining : NodeState::active;
}

// Those that get chunks.
std::set<NodeId> nodes_of(const RingRecord& ring) {
  std::set<NodeId> nodes;
  for (const RingSlot& slot : ring.slots) {
    if (slot.weight > 0) nodes.insert(slot.node);
  }
  return nodes;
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
  } else if (is_named || !facts.topology.draining.contains(wish.node)) {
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

// The schemes of new objects, each with one bucket or storage class that uses it.
std::map<RsConfig, std::string> write_schemes(const ShapeFacts& facts) {
  std::map<RsConfig, std::string> schemes;
  for (const auto& [rs, bucket] : facts.schemes) schemes.emplace(rs, "the bucket " + bucket);
  for (const StorageClass& each : facts.topology.classes) {
    if (each.rs) schemes.emplace(*each.rs, "the storage class " + each.name);
  }
  return schemes;
}

Result<void> check_width(const ShapeFacts& facts, std::size_t count) {
  for (const auto& [rs, user] : write_schemes(facts)) {
    if (rs.width() > count)
      return conflict(fmt::format(
          "{} uses {}, which needs {} nodes, but the ring would have {}. Add a node first, or move "
          "the data to a new node with `predastore node replace`",
          user, text_of(rs), rs.width(), count));
  }
  for (const RsConfig rs : facts.topology.schemes) {
    if (rs.width() > count)
      return conflict(fmt::format(
          "existing objects use {}, which needs {} nodes, but the ring would have {}. Run "
          "`predastore rs migrate --all`. Migrated and deleted objects count for 2 to 3 more "
          "minutes",
          text_of(rs), rs.width(), count));
  }
  return {};
}

// A write needs the quorum of its scheme among the nodes of the ring that are up.
void weigh_writes(const ShapeFacts& facts, const RingRecord& ring, ShapePlan& plan) {
  const auto up_in = [&facts](const RingRecord& record) {
    return static_cast<std::size_t>(std::ranges::count_if(
        nodes_of(record), [&facts](NodeId node) { return is_up(facts, node); }));
  };
  const std::size_t before = up_in(facts.topology.ring);
  const std::size_t after = up_in(ring);
  for (const auto& [rs, user] : write_schemes(facts)) {
    const std::size_t needed = chunk::write_quorum(rs);
    if (before < needed || after >= needed) continue;
    std::string down;
    for (const NodeId node : nodes_of(ring)) {
      if (!is_up(facts, node)) down += (down.empty() ? "" : ", ") + name_of(facts, node);
    }
    plan.objections.push_back(
        {Consent::force,
         fmt::format("writes to {} would stop: {} nodes of the ring would be up, and {} "
                     "needs {}; down: {}",
                     user, after, text_of(rs), needed, down)});
    return;
  }
}

// The number of voters that may fail without the loss of the quorum.
std::int64_t spare_voters(const ShapeFacts& facts, const std::set<NodeId>& voters) {
  const std::int64_t up =
      std::ranges::count_if(voters, [&facts](NodeId node) { return is_up(facts, node); });
  return up - std::ssize(voters) / 2 - 1;
}

void count_failures(const ShapeFacts& facts, const ShapeWish& wish, ShapePlan& plan) {
  std::uint8_t parity = facts.topology.parity_min.value_or(kParityShardsMax);
  for (const auto& [rs, user] : write_schemes(facts)) parity = std::min(parity, rs.parity_shards);
  std::set<NodeId> holders = nodes_of(facts.topology.ring);
  for (const NodeId node : facts.topology.draining) holders.insert(node);
  std::set<NodeId> voters;
  for (const ShapeNode& node : facts.nodes) {
    if (node.is_voter) voters.insert(node.id);
  }
  const auto left = [&](const std::set<NodeId>& nodes) {
    const auto down =
        std::ranges::count_if(nodes, [&facts](NodeId node) { return !is_up(facts, node); });
    const std::int64_t spare = std::min<std::int64_t>(parity - down, spare_voters(facts, voters));
    return static_cast<std::uint32_t>(std::max<std::int64_t>(0, spare));
  };
  plan.failures_during = left(holders);
  // A replacement takes over the vote, and a removed node loses it.
  if (wish.verb == ShapeVerb::replace && voters.erase(wish.node) > 0) voters.insert(wish.with);
  if (wish.verb == ShapeVerb::remove) voters.erase(wish.node);
  plan.failures_after = left(nodes_of(plan.change.ring ? *plan.change.ring : facts.topology.ring));
}

}  // namespace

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
  if (plan.change.ring) {
    PREDA_TRY(const ring::Ring ring, ring::Ring::make(*plan.change.ring));
    PREDA_CHECK(check_width(facts, ring.place_count()));
    weigh_writes(facts, *plan.change.ring, plan);
  }
  count_failures(facts, wish, plan);
  return plan;
}

void weigh_moves(const ShapeFacts& facts, const ShapeMoves& moves, ShapePlan* plan) {
  if (!plan->change.ring) return;
  for (const auto& [id, bytes] : moves.bytes_into) {
    const ShapeNode* node = find(facts, id);
    if (node != nullptr && !node->is_up && bytes > 0)
      plan->notes.push_back(fmt::format(
          "node {} is down and would receive data; the job cannot finish until it is up",
          node->name));
    if (node == nullptr || !node->is_up || bytes <= node->room_bytes) continue;
    std::string why = fmt::format("node {} would receive {:.1f} MiB but has space for {:.1f} MiB",
                                  node->name, static_cast<double>(bytes) / kMiB,
                                  static_cast<double>(node->room_bytes) / kMiB);
    const auto slot = std::ranges::find(plan->change.ring->slots, id, &RingSlot::node);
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
         fmt::format("without node {}, {}{} chunks would have too few shards on nodes that are up. "
                     "Start it, or other nodes that are down, and wait until `predastore heal "
                     "status` shows no pending repairs",
                     node, left.is_known ? "" : "at least ", left.chunks_short)});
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
