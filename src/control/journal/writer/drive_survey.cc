#include "journal/writer/drive_survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "cluster/health/peers.h"

namespace predastore::journal {
namespace {

constexpr Duration kSurveyInterval = 5s;
constexpr Duration kSurveyTimeout = 2s;
constexpr Duration kFailureMemory = 2min;

bool takes_data(const meta::Topology& topology, NodeId node, Pool pool) {
  const RingRecord* ring = topology.ring_of(pool);
  if (ring == nullptr || topology.draining.contains(node)) return false;
  const auto slot = std::ranges::find(ring->slots, node, &RingSlot::node);
  return slot != ring->slots.end() && slot->weight > 0;
}

}  // namespace

DriveSurvey::DriveSurvey(Clock& clock, Parts parts)
    : PeriodicTask(clock, {"journal-drives", kSurveyInterval}),
      node_clock_(clock),
      parts_(std::move(parts)) {}

// The previous view stays in use while the metadata is unavailable.
Task<Result<void>> DriveSurvey::run_once() {
  (void)co_await refresh();
  co_return Result<void>{};
}

Task<Result<void>> DriveSurvey::refresh() {
  PREDA_CO_TRY(meta::Topology topology,
               co_await parts_.topology.topology(node_clock_.now() + kSurveyTimeout));
  const auto responses = co_await parts_.client.survey(cluster::member_ids(topology.nodes),
                                                       node_clock_.now() + kSurveyTimeout);
  View view{.objects = parts_.default_scheme()};
  for (const RsConfig& scheme : topology.schemes)
    view.objects.parity_shards = std::max(view.objects.parity_shards, scheme.parity_shards);
  names_.clear();
  smallest_drive_bytes_ = std::numeric_limits<std::uint64_t>::max();
  // The journal is needed when the voters are lost, so other nodes come first.
  std::ranges::stable_sort(topology.nodes, {}, &NodeRecord::is_voter);
  for (const NodeRecord& node : topology.nodes) {
    if (node.is_departed) continue;
    if (const Result<Response>& response = responses.at(node.node))
      add_node(view, topology, node, *response);
    else if (std::ranges::count(topology.ring.slots, node.node, &RingSlot::node) > 0)
      view.has_absent_nodes = true;
  }
  view.has_full_drive =
      !view.full_pools.empty() && view.full_pools.size() == holders_by_pool(view.holders).size();
  std::erase_if(failures_, [this](const auto& each) {
    return !names_.contains(each.first) ||
           node_clock_.now() > each.second.retry_at + kFailureMemory;
  });
  if (view != view_ || view.has_unlisted_damage) ++change_count_;
  view_ = std::move(view);
  co_return Result<void>{};
}

void DriveSurvey::add_node(View& view, const meta::Topology& topology, const NodeRecord& node,
                           const Response& response) {
  const std::vector<RingSlot>& slots = topology.ring.slots;
  const auto slot = std::ranges::find(slots, node.node, &RingSlot::node);
  for (const DriveReport& drive : response.drives) {
    Holder holder{{node.node, drive.id}};
    view.drives.push_back(holder.address);
    view.has_unlisted_damage |= drive.has_unlisted_damage;
    names_[holder.address] = fmt::format("drive {} of node {}", drive.place, node.name);
    const Result<Pool> pool = Pool::from_stored(drive.pool.value_or(""));
    if (!pool || slot == slots.end() || drive.is_leaving || !takes_data(topology, node.node, *pool))
      continue;
    holder.pool = *pool;
    if (!slot->zone.empty())
      holder.zone = static_cast<ring::Zone>(std::ranges::find(slots, slot->zone, &RingSlot::zone) -
                                            slots.begin() + 1);
    if (drive.is_near_full) holder.space = ring::Space::low;
    if (drive.is_full) holder.space = ring::Space::reserved;
    const auto failure = failures_.find(holder.address);
    if (failure != failures_.end() && node_clock_.now() < failure->second.retry_at)
      holder.space = ring::Space::none;
    view.holders.push_back(holder);
    if (drive.is_full) view.full_pools.insert(*pool);
    if (drive.capacity_bytes > 0)
      smallest_drive_bytes_ = std::min(smallest_drive_bytes_, drive.capacity_bytes);
  }
}

Error DriveSurvey::describe(DriveAddress drive, const Error& error) {
  return make_error(error.code, fmt::format("{}: {}", names_[drive], error.detail));
}

void DriveSurvey::report_failure(DriveAddress drive, const Error& error) {
  Failure& failure = failures_[drive];
  failure.error = describe(drive, error);
  ++failure.count;
  const int doublings = error.code == ErrorCode::Io ? std::min(failure.count, 5) : 0;
  failure.retry_at = node_clock_.now() + 1s * (1 << doublings);
  for (Holder& holder : view_.holders) {
    if (holder.address == drive) holder.space = ring::Space::none;
  }
  ++change_count_;
}

Error DriveSurvey::obstacle() const {
  if (failures_.empty()) return make_error(ErrorCode::Unavailable, "no data drive is available");
  return failures_.begin()->second.error;
}

std::string DriveSurvey::persistent_failure() const {
  for (const auto& [drive, failure] : failures_) {
    if (failure.count > 2) return failure.error.detail;
  }
  return {};
}

}  // namespace predastore::journal
