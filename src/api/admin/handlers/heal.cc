#include "admin/api/heal.h"

#include <algorithm>
#include <set>

#include "admin/route.h"
#include "base/text.h"
#include "cluster/health/acknowledged_loss.h"
#include "cluster/health/repair_outlook.h"
#include "repair/maintenance/audit.h"

namespace predastore::admin {
namespace {

constexpr Duration kNameSearchTimeout = 3s;

// Empty unless the leader has responded and has scanned the repair queue.
repair::HealProgress leader_progress(const cluster::ClusterReport& report) {
  for (const cluster::NodeReport& node : report.nodes) {
    if (node.is_up && report.leader == node.id && node.heal.progress.is_leading)
      return node.heal.progress;
  }
  return {};
}

// The work for nodes that are down, which is not in the repair queue.
repair::Outage outage_totals(const cluster::ClusterReport& report) {
  repair::Outage total;
  for (const cluster::NodeReport& node : report.nodes) {
    const repair::Outage* outage = cluster::outage_of(report, node);
    if (outage == nullptr || outage->state != repair::OutageState::rebuilding) continue;
    total.state = outage->state;
    total.chunks_left += outage->chunks_left;
    total.bytes_left += outage->bytes_left;
  }
  return total;
}

const char* heal_state(const repair::HealProgress& progress, const meta::ClusterState& state,
                       const repair::Outage& outages) {
  if (state.is_heal_paused) return "paused";
  if (!progress.is_leading) return "unknown";
  if (outages.state == repair::OutageState::rebuilding) return "healing";
  if (state.repair_pending == 0) return "idle";
  const std::uint64_t stuck = progress.chunks_waiting + progress.chunks_unrepairable;
  return stuck < state.repair_pending ? "healing" : "waiting";
}

// The queue length in `state` is current, whereas `progress` is from the leader's last scan.
api::Heal heal_totals(const repair::HealProgress& progress, const meta::ClusterState& state,
                      const repair::Outage& outages) {
  api::Heal heal{.state = heal_state(progress, state, outages),
                 .chunks_done = progress.chunks_done,
                 .chunks_left = state.repair_pending + outages.chunks_left,
                 .chunks_waiting = progress.chunks_waiting,
                 .chunks_unrepairable = progress.chunks_unrepairable,
                 .bytes_done = progress.bytes_done,
                 .bytes_left = progress.bytes_left + outages.bytes_left,
                 .bytes_per_second = progress.bytes_per_second,
                 .limit_bytes_per_second = progress.limit_bytes_per_second,
                 .elapsed_seconds = static_cast<double>(progress.elapsed_ms) / 1000.0};
  const auto done = static_cast<double>(heal.bytes_done);
  const auto left = static_cast<double>(heal.bytes_left);
  if (done > 0) heal.percent = std::min(99.9, 100.0 * done / (done + left));
  if (heal.chunks_left == 0) heal.percent = 100;
  if (heal.chunks_left > 0 && heal.bytes_per_second > 0)
    heal.seconds_left = left / static_cast<double>(heal.bytes_per_second);
  for (std::size_t i = 0; i < repair::kRedundancyLevels; ++i) {
    const std::uint64_t chunks = progress.chunks_by_redundancy[i];
    if (chunks > 0) heal.by_redundancy.push_back({static_cast<std::int64_t>(i) - 1, chunks});
  }
  return heal;
}

// Acknowledged chunks can fill the leader's list, and must not displace a later loss.
void list_new_losses_first(const cluster::ClusterReport& report, repair::HealProgress& progress) {
  if (report.acknowledged_chunks.empty()) return;
  std::vector<repair::DamagedChunk> listed = cluster::find_new_losses(report, progress);
  for (const repair::DamagedChunk& chunk : progress.damaged) {
    if (std::ranges::count(listed, chunk) == 0) listed.push_back(chunk);
  }
  listed.resize(std::min(listed.size(), repair::kDamagedChunksMax));
  progress.damaged = std::move(listed);
}

Task<Result<api::Heal>> get_heal(const Call& call) {
  const cluster::ClusterReport report = co_await call.poll_nodes();
  if (!report.state)
    co_return make_error(ErrorCode::Unavailable, "the metadata has no leader with a quorum");
  repair::HealProgress progress = leader_progress(report);
  list_new_losses_first(report, progress);
  std::set<ObjectId> damaged;
  for (const repair::DamagedChunk& chunk : progress.damaged) damaged.insert(chunk.object_id);
  const auto names =
      co_await call.object_names.find(std::move(damaged), call.deadline(kNameSearchTimeout));

  api::Heal heal = heal_totals(progress, *report.state, outage_totals(report));
  heal.chunks_acknowledged = report.acknowledged_chunks.size();
  if (heal.state == "waiting" && heal.chunks_waiting + heal.chunks_unrepairable <
                                     report.state->repair_pending + heal.chunks_acknowledged)
    heal.state = "healing";
  for (const repair::DamagedChunk& chunk : progress.damaged) {
    heal.damaged.push_back({.object_id = to_hex(chunk.object_id.span()),
                            .chunk = chunk.chunk_index.value(),
                            .shards_good = chunk.shards_good,
                            .shards_needed = chunk.shards_needed});
    if (const auto name = names.find(chunk.object_id); name != names.end()) {
      heal.damaged.back().bucket = name->second.bucket;
      heal.damaged.back().key = name->second.key;
      if (!name->second.version_id.empty())
        heal.damaged.back().version_id = name->second.version_id;
      // Its own id could name an intact live version, which the operator might then delete.
      if (name->second.retained_id != RetainedId{})
        heal.damaged.back().version_id =
            "retained-" + std::to_string(name->second.retained_id.value());
    }
  }
  for (const cluster::NodeReport& node : report.nodes) {
    if (!node.is_up) continue;
    heal.nodes.push_back({node.name, node.heal.chunks_repaired, node.heal.bytes_repaired,
                          node.heal.clients.in_flight, node.heal.clients.late});
  }
  co_return heal;
}

Task<Result<api::Heal>> acknowledge_lost_chunks(const Call& call) {
  const cluster::ClusterReport report = co_await call.view.look(call.deadline());
  PREDA_CO_TRY(const std::string chunks,
               cluster::acknowledge_loss(report, leader_progress(report)));
  PREDA_CO_CHECK(co_await cluster::kAcknowledgedLoss.put(call.meta, chunks, call.deadline()));
  co_return co_await get_heal(call);
}

Task<Result<api::Heal>> change_heal(const Call& call) {
  const std::string& verb = call.parameters[0];
  if (verb == "acknowledge") co_return co_await acknowledge_lost_chunks(call);
  if (verb == "start") {
    const auto requested = co_await repair::request_reconcile(call.meta, call.deadline());
    if (!requested && requested.error().code != ErrorCode::Conflict) co_return requested.error();
  }
  meta::ClusterOptions options;
  options.is_heal_paused = verb == "pause";
  PREDA_CO_CHECK(co_await call.meta.set_cluster_options(options, call.deadline()));
  co_return co_await get_heal(call);
}

}  // namespace

std::span<const Route> heal_routes() {
  static constexpr std::array kRoutes{
      route<get_heal>(api::kGetHeal, Audience::nodes, "predastore:GetHeal",
                      "Show the progress of repair, as the leader reports it.",
                      {.is_shared = true}),
      route<change_heal>(
          api::kChangeHeal, Audience::operators, "predastore:ChangeHeal",
          "Start, pause or resume repair. `start` also scans all drives for missing shards. "
          "`acknowledge` accepts the loss of the unrepairable chunks, and deletes nothing."),
  };
  return kRoutes;
}

}  // namespace predastore::admin
