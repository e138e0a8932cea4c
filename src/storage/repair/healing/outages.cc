#include "repair/healing/outages.h"

#include <algorithm>
#include <utility>

#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::repair {
namespace {

// A leader acts only on what it has seen itself for this long: one lost ping means nothing.
constexpr Duration kOutageGrace = 3s;
constexpr Duration kActiveStoreInterval = 10s;
constexpr Duration kIdleStoreInterval = 10min;

std::map<NodeId, double> weights_of(const RingRecord& ring) {
  std::map<NodeId, double> weights;
  for (const RingSlot& slot : ring.slots) {
    if (slot.weight > 0) weights[slot.node] += slot.weight;
  }
  return weights;
}

std::set<RsConfig> schemes_in(const meta::Topology& topology, Pool pool) {
  if (!topology.has_pools()) return topology.schemes;
  std::set<RsConfig> schemes;
  if (!topology.pools.chunks.contains(pool)) return schemes;
  for (const auto& [rs, count] : topology.pools.chunks.at(pool)) schemes.insert(rs);
  return schemes;
}

}  // namespace

std::optional<OutageState> obstacle_to_rebuild(const OutageFacts& facts, NodeId node,
                                               const Outage& outage) {
  if (facts.settings.maintenance.contains(node)) return OutageState::maintenance;
  if (facts.settings.rebuild_after_seconds == 0) return OutageState::disabled;
  if (outage.state == OutageState::rebuilt) return std::nullopt;
  std::size_t up_count = 0;
  const auto weights = weights_of(facts.ring);
  for (const auto& [other, weight] : weights) up_count += facts.nodes.up.count(other);
  const auto fits = [&](RsConfig rs) {
    return can_rebuild_any(rs, {.total = weights.size(), .up = up_count});
  };
  if (std::ranges::none_of(facts.schemes, fits)) return OutageState::too_few_nodes;
  return std::nullopt;
}

void Outages::clear() {
  down_.clear();
  planner_.out.clear();
  awaiting_sweep_.clear();
  working_drives_.clear();
}

Task<Result<void>> Outages::update(RingRecord ring, RepairSettings settings) {
  const Instant deadline = clock_.now() + options_.call_timeout;
  const OutageList stored = settings.pool_outages[ring.pool];
  OutageList list = observe(ring, stored);
  planner_.out.clear();
  if (!list.nodes.empty()) {
    PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline));
    const std::set<RsConfig> schemes = schemes_in(topology, ring.pool);
    if (schemes.empty()) list.nodes.clear();  // there are no shards
    decide({settings, ring, schemes, planner_}, list);
  }
  if (needs_rebalance(stored)) {
    PREDA_CO_CHECK(co_await start_rebalance(deadline));
  }
  if (!must_store(stored, list)) co_return Result<void>{};
  const std::string id = outages_id(ring.pool);
  PREDA_CO_CHECK(co_await kOutages.put(meta_, list, deadline, id));
  stored_at_ = clock_.now();
  for (const auto& [node, outage] : list.nodes) {
    const auto before = stored.nodes.find(node);
    if (before != stored.nodes.end() && before->second.state == outage.state) continue;
    telemetry::log_info("changed the rebuild state of a node that is down",
                        {{"name", telemetry::node_name(node)}, {"state", name_of(outage.state)}});
  }
  co_return Result<void>{};
}

// A node that was rebuilt elsewhere is refilled when it returns, and again when its sweep has freed
// the space of the replaced shards. On a ring by drive, only a rebalance moves substitutes back to
// their failure domain, after a node or a drive has returned.
bool Outages::needs_rebalance(const OutageList& stored) {
  const ring::Ring& ring = planner_.ring();
  const bool has_unchecked_zones = ring.is_by_drive() && ring.node_count() > 1;
  const auto swept_bytes = [this](NodeId node) {
    const auto capacity = planner_.capacities.find(node);
    return capacity == planner_.capacities.end() ? 0 : capacity->second.swept_bytes;
  };
  bool is_needed = false;
  for (const auto& [node, outage] : stored.nodes) {
    if (!planner_.up.contains(node)) continue;
    if (outage.has_started) awaiting_sweep_[node] = swept_bytes(node);
    is_needed = is_needed || outage.has_started || has_unchecked_zones;
  }
  for (const auto& [node, capacity] : planner_.capacities) {
    const std::uint32_t before = std::exchange(working_drives_[node], capacity.drives);
    const bool has_new_drive = before > 0 && capacity.drives > before;
    is_needed = is_needed || (has_new_drive && has_unchecked_zones);
  }
  const auto has_swept = [&](const auto& each) { return swept_bytes(each.first) > each.second; };
  return std::erase_if(awaiting_sweep_, has_swept) > 0 || is_needed;
}

Task<Result<void>> Outages::start_rebalance(Instant deadline) {
  const auto job = co_await meta_.start_job(JobKind::rebalance, std::string{}, deadline);
  // A rebalance is active, or too many jobs are. Neither must stop repair.
  if (job || job.error().code == ErrorCode::AlreadyExists ||
      job.error().code == ErrorCode::Conflict)
    co_return Result<void>{};
  co_return job.error();
}

// The nodes that are down, with their stored state and their current downtime.
OutageList Outages::observe(const RingRecord& ring, const OutageList& stored) {
  const Instant now = clock_.now();
  std::map<NodeId, Observation> down;
  OutageList list;
  for (const auto& [node, weight] : weights_of(ring)) {
    if (planner_.up.contains(node)) continue;
    const auto known = stored.nodes.find(node);
    Outage outage = known == stored.nodes.end() ? Outage{} : known->second;
    const auto seen = down_.find(node);
    const Observation observation =
        seen == down_.end() ? Observation{now, outage.down_seconds} : seen->second;
    down.emplace(node, observation);
    outage.down_seconds =
        observation.seconds_before + static_cast<std::uint64_t>((now - observation.since) / 1s);
    if (known != stored.nodes.end() || now - observation.since >= kOutageGrace)
      list.nodes.emplace(node, outage);
  }
  down_ = std::move(down);
  return list;
}

void Outages::decide(const OutageFacts& facts, OutageList& list) {
  for (auto& [node, outage] : list.nodes) {
    if (clock_.now() - down_.at(node).since < kOutageGrace) continue;
    const std::optional<OutageState> obstacle = obstacle_to_rebuild(facts, node, outage);
    const bool is_due = outage.down_seconds >= facts.settings.rebuild_after_seconds ||
                        outage.state == OutageState::rebuilt;
    if (obstacle || !is_due) {
      outage.state = obstacle.value_or(OutageState::waiting);
      outage.chunks_left = outage.bytes_left = 0;
      continue;
    }
    planner_.out.insert(node);
    outage.has_started = true;
    if (outage.state < OutageState::rebuilding) outage.state = OutageState::rebuilding;
    evacuation_.describe(node, outage);
  }
}

bool Outages::must_store(const OutageList& stored, const OutageList& list) const {
  const auto is_same_state = [](const auto& left, const auto& right) {
    return left.first == right.first && left.second.state == right.second.state &&
           (left.second.chunks_left == 0) == (right.second.chunks_left == 0);
  };
  if (!std::ranges::equal(stored.nodes, list.nodes, is_same_state)) return true;
  const bool is_active = std::ranges::any_of(list.nodes, [](const auto& each) {
    return each.second.state == OutageState::waiting ||
           each.second.state == OutageState::rebuilding;
  });
  return !list.nodes.empty() &&
         clock_.now() - stored_at_ >= (is_active ? kActiveStoreInterval : kIdleStoreInterval);
}

}  // namespace predastore::repair
