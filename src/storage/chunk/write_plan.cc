#include "chunk/write_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "telemetry/node_names.h"

namespace predastore::chunk {

Error node_obstacle(NodeId node, const Error& reason) {
  const std::string name = "node " + telemetry::node_name(node);
  if (reason.code == ErrorCode::NoSpace) return make_error(reason.code, name + " is full");
  return make_error(ErrorCode::Unavailable, name + " is down or has too few working drives");
}

WritePlan::WritePlan(NodeHealth& health, const ChunkTarget& target, NodeFailures failures)
    : health_(health), target_(target), failures_(std::move(failures)), rs_(target.rs) {
  const std::vector<NodeId>& nodes = target.candidates;
  is_by_drive_ = std::set<NodeId>{nodes.begin(), nodes.end()}.size() < nodes.size();
  places_.reserve(rs_.width());
  for (std::size_t role = 0; role < rs_.width(); ++role)
    places_.push_back({nodes[role], nodes[role]});
  if (failures_.empty() && health_.is_calm()) return;
  load_candidates();
  choose();
  keep_zone_limit();
  decide_on_skipped();
}

void WritePlan::load_candidates() {
  if (!candidates_.empty()) return;
  std::map<NodeId, std::uint32_t> drives_seen;
  for (std::size_t i = 0; i < target_.candidates.size(); ++i) {
    const NodeId node = target_.candidates[i];
    ring::Space space = health_.space_of(node);
    bool is_lost = ++drives_seen[node] > health_.working_drives(node);
    if (const auto failure = failures_.find(node); failure != failures_.end()) {
      space = ring::Space::none;
      is_lost = failure->second.code != ErrorCode::NoSpace;
    }
    if (space == ring::Space::none && health_.has_failed_drive(node)) is_lost = true;
    const ring::Zone zone = i < target_.zones.size() ? target_.zones[i] : 0;
    // No client waits for a job, so its shards stay where the ring wants them.
    const bool is_slow = !target_.needs_all_shards && health_.is_slow(node);
    candidates_.push_back({node, zone, is_lost ? ring::Space::none : space, is_slow});
    is_down_.push_back(is_lost);
  }
}

void WritePlan::mark_down(NodeId node) {
  for (std::size_t i = 0; i < candidates_.size(); ++i) {
    if (candidates_[i].node != node) continue;
    candidates_[i].space = ring::Space::none;
    is_down_[i] = true;
  }
}

bool WritePlan::is_down(NodeId node) {
  const auto [asked, is_first] = may_try_.try_emplace(node, true);
  if (is_first) asked->second = health_.may_try(node, NodeUse::write);
  if (is_first && !asked->second) mark_down(node);
  return !asked->second;
}

bool WritePlan::is_full(NodeId node) const {
  const auto found = std::ranges::find(candidates_, node, &ring::Candidate::node);
  const auto index = static_cast<std::size_t>(found - candidates_.begin());
  return found->space == ring::Space::none && !is_down_[index];
}

std::size_t WritePlan::down_count() const {
  return static_cast<std::size_t>(std::ranges::count(is_down_, true));
}

std::size_t WritePlan::skipped_count() const {
  return static_cast<std::size_t>(std::ranges::count(places_, true, &Place::is_skipped));
}

std::optional<NodeId> WritePlan::best_for(std::size_t role) {
  std::vector<NodeId> others;
  for (std::size_t i = 0; i < places_.size(); ++i) {
    if (i != role && !places_[i].is_skipped) others.push_back(places_[i].node);
  }
  for (;;) {
    const auto best = ring::place_shard(candidates_, {others, {&places_[role].home, 1}});
    if (!best || !is_down(*best)) return best;
  }
}

// Roles whose home cannot store them choose first. Homes that are slow or low on space follow.
void WritePlan::choose() {
  for (std::size_t role = 0; role < places_.size(); ++role) {
    (void)is_down(places_[role].home);
    places_[role].is_skipped = candidates_[role].space == ring::Space::none;
  }
  for (const bool is_skipped : {true, false}) {
    for (std::size_t role = 0; role < places_.size(); ++role) {
      Place& place = places_[role];
      if (place.is_skipped != is_skipped || place.node != place.home) continue;
      if (candidates_[role].space == ring::Space::ample && !candidates_[role].is_slow) continue;
      if (const auto best = best_for(role)) place = {*best, place.home};
    }
  }
}

// If the substitute of a role overfills its zone: the full nodes that would not. Nodes that are
// down do not count for the limit, as in ring::capacity_of().
std::vector<NodeId> WritePlan::bypassed_full_nodes(std::size_t role) const {
  const Place& place = places_[role];
  if (!target_.has_strict_zones || target_.zones.empty() || place.node == place.home) return {};
  std::vector<ring::Candidate> working;
  for (std::size_t i = 0; i < candidates_.size(); ++i) {
    if (!is_down_[i]) working.push_back(candidates_[i]);
  }
  std::vector<NodeId> holders;
  for (const Place& each : places_) {
    if (!each.is_skipped) holders.push_back(each.node);
  }
  const std::size_t limit = ring::zone_limit(working, rs_);
  if (ring::shards_in_zone_of(working, holders, place.node) <= limit) return {};
  std::vector<NodeId> full;
  for (const ring::Candidate& each : working) {
    if (each.space == ring::Space::none &&
        std::ranges::count(places_, each.node, &Place::node) == 0 &&
        ring::shards_in_zone_of(working, holders, each.node) < limit)
      full.push_back(each.node);
  }
  return full;
}

// A full zone is treated like a full node without a substitute: it is tried once.
void WritePlan::keep_zone_limit() {
  for (std::size_t role = 0; role < places_.size(); ++role) {
    const std::vector<NodeId> full = bypassed_full_nodes(role);
    for (const NodeId node : full) {
      if (failures_.contains(node)) obstacle_ = failures_.at(node);
    }
    if (!full.empty()) places_[role].node = full.front();
  }
}

void WritePlan::decide_on_skipped() {
  const auto blocked = std::ranges::find(places_, true, &Place::is_skipped);
  if (target_.needs_all_shards && blocked != places_.end()) {
    const ErrorCode code = is_full(blocked->home) ? ErrorCode::NoSpace : ErrorCode::Unavailable;
    obstacle_ = node_obstacle(blocked->home, make_error(code));
    return;
  }
  if (target_.needs_all_shards) {
    if (const auto spread = check_zones(); !spread) obstacle_ = spread.error();
    return;
  }
  // A full node is not an outage: a role may be left out only for a node that is down. The full
  // node is tried, because the role may have no bytes, or space may have been freed.
  for (Place& place : places_) {
    if (!place.is_skipped || !is_full(place.home) || skipped_count() <= down_count()) continue;
    place.is_skipped = false;
    if (failures_.contains(place.home)) obstacle_ = failures_.at(place.home);
  }
  const std::size_t usable = places_.size() - skipped_count();
  const std::optional<RsConfig> narrow = narrowed(rs_);
  if (target_.degraded_writes == DegradedWrites::protect && narrow && usable == narrow->width()) {
    rs_ = *narrow;
    std::erase_if(places_, [](const Place& place) { return place.is_skipped; });
    for (Place& place : places_) place.home = place.node;
    return;
  }
  // A node that responds rejects a shard quickly, so a report of failed drives is not relied on.
  // Nodes that failed recently are tried only if the others are too few.
  const bool is_short = usable < wanted_shards();
  for (Place& place : places_) {
    if (!place.is_skipped || failures_.contains(place.home)) continue;
    place.is_skipped = !is_short && (is_down(place.home) || is_full(place.home));
  }
}

std::size_t WritePlan::wanted_shards() const {
  if (target_.needs_all_shards) return rs_.width();
  const bool keeps_spare =
      target_.degraded_writes == DegradedWrites::reject ||
      (target_.degraded_writes == DegradedWrites::protect && narrowed(target_.rs));
  if (!keeps_spare) return write_quorum(rs_);
  return std::min<std::size_t>(rs_.width(), rs_.data_shards + 1U);
}

bool WritePlan::substitute(std::size_t role, const Error& reason) {
  load_candidates();
  const NodeId failed = places_[role].node;
  // Its other drives were free for the shard too, and have rejected it.
  for (std::size_t i = 0; i < candidates_.size(); ++i) {
    if (candidates_[i].node != failed) continue;
    candidates_[i].space = ring::Space::none;
    is_down_[i] = reason.code != ErrorCode::NoSpace || health_.has_failed_drive(failed);
  }
  const auto best = best_for(role);
  if (!best) return false;
  places_[role].node = *best;
  if (reason.code != ErrorCode::NoSpace || bypassed_full_nodes(role).empty()) return true;
  places_[role].node = failed;
  return false;
}

bool WritePlan::has_spare_node() {
  load_candidates();
  return std::ranges::any_of(candidates_, [this](const ring::Candidate& candidate) {
    return !is_full(candidate.node) &&
           std::ranges::count(places_, candidate.node, &Place::node) == 0;
  });
}

// A node with several drives is a failure domain too.
Result<void> WritePlan::check_zones() {
  const auto moved =
      std::ranges::find_if(places_, [](const Place& place) { return place.node != place.home; });
  if (moved == places_.end() || (target_.zones.empty() && !is_by_drive_)) return {};
  std::vector<NodeId> nodes;
  for (const Place& place : places_) nodes.push_back(place.node);
  const std::size_t limit = ring::zone_limit(candidates_, rs_);
  for (const Place& place : places_) {
    if (place.node == place.home ||
        ring::shards_in_zone_of(candidates_, nodes, place.node) <= limit)
      continue;
    const ErrorCode code = is_full(place.home) ? ErrorCode::NoSpace : ErrorCode::Unavailable;
    return node_obstacle(place.home, make_error(code));
  }
  return {};
}

}  // namespace predastore::chunk
