#include "admin/api/drives.h"

#include <fmt/format.h>

#include "admin/route.h"
#include "admin/scrub_report.h"
#include "cluster/health/pool_report.h"
#include "cluster/health/repair_outlook.h"
#include "cluster/upgrades/level_gate.h"

namespace predastore::admin {
namespace {

Task<Result<api::DriveList>> list_drives(const Call& call) {
  return call.drives(call.parameters[0], {DriveVerb::list});
}

Task<Result<api::DriveList>> reload_drives(const Call& call, api::ReloadDrives request) {
  return call.drives(call.parameters[0], {DriveVerb::reload, request.replaced});
}

Task<Result<api::DriveList>> add_drive(const Call& call, api::AddDrive request) {
  // A label would prevent the return to a release without pools.
  if (request.pool && !call.level_gate.is_open())
    co_return make_error(ErrorCode::Conflict,
                         "cannot add a drive to a pool until this node has reached the leader");
  DriveCall addition{DriveVerb::add, request.path, request.capacity_bytes, request.pool};
  co_return co_await call.drives(call.parameters[0], std::move(addition));
}

Task<Result<api::DriveList>> replace_drive(const Call& call, api::DrivePath request) {
  return call.drives(call.parameters[0], {DriveVerb::replace, request.path});
}

// Repair spares the clients' reserve only while the node waits for a replacement.
Result<void> check_rebuild_fits(const cluster::ClusterReport& report, const std::string& node_name,
                                const std::string& place) {
  for (const cluster::ClusterReport& part : cluster::pool_reports(report)) {
    const auto node = std::ranges::find(part.nodes, node_name, &cluster::NodeReport::name);
    if (node == part.nodes.end()) break;
    const auto drive = std::ranges::find(node->drives, place, &shard::DriveInfo::place);
    if (drive == node->drives.end() || drive->state != shard::DriveState::failed) continue;
    const std::optional<bool> has_space = cluster::has_space_for(part, *node, *drive);
    if (has_space.value_or(false)) continue;
    const char* reason =
        has_space ? "its shards would fill the other drives, and uploads would stop. Replace the "
                    "drive, or add another one first"
                  : "too few drives are online to rebuild its shards. Replace the drive, or "
                    "first add another one or start the nodes that are down. To keep fewer "
                    "drives, first migrate the buckets to a narrower scheme";
    return make_error(ErrorCode::Conflict, fmt::format("cannot remove {}: {}", place, reason));
  }
  return {};
}

Task<Result<api::DriveList>> remove_drive(const Call& call, api::DrivePath request) {
  // Only the node itself can resolve other spellings of the path, such as links.
  DriveCall lookup{DriveVerb::list, request.path};
  const Result<api::DriveList> found = co_await call.drives(call.parameters[0], std::move(lookup));
  if (found) {
    const cluster::ClusterReport report = co_await call.poll_nodes();
    PREDA_CO_CHECK(
        check_rebuild_fits(report, call.parameters[0], found->changed.value_or(request.path)));
  } else if (found.error().code != ErrorCode::NotFound) {  // a repeated removal finds no drive
    co_return found.error();
  }
  DriveCall removal{DriveVerb::remove, request.path};
  co_return co_await call.drives(call.parameters[0], std::move(removal));
}

Task<Result<api::DriveList>> compact_drives(const Call& call) {
  return call.drives(call.parameters[0], {DriveVerb::compact});
}

Task<Result<api::DriveList>> start_scrub(const Call& call, api::StartScrub request) {
  return call.drives(call.parameters[0], {DriveVerb::scrub, request.path});
}

api::Scrub metadata_scrub_body(const meta::MetadataIntegrity& status) {
  api::Scrub body{.state = status.has_failed ? "failed" : "idle",
                  .overdue = status.is_overdue,
                  .recent_faults = status.fault ? 1U : 0U,
                  .problem = status.problem};
  if (status.is_scrubbing) body.state = status.has_priority ? "priority" : "periodic";
  if (status.age_seconds) body.last_pass = {*status.age_seconds, status.last_findings};
  if (status.difference) body.problem = "the voters differ " + *status.difference;
  if (status.damage) body.problem = status.damage->detail;
  return body;
}

Task<Result<api::ScrubList>> get_scrub(const Call& call) {
  const cluster::ClusterReport report = co_await call.poll_nodes();
  api::ScrubList list;
  for (const cluster::NodeReport& node : report.nodes) {
    if (!node.is_up && node.may_hold_data) list.unreachable_nodes.push_back(node.name);
    for (const shard::DriveInfo& drive : node.drives)
      list.drives.push_back({node.name, drive.place, scrub_body(drive.scrub)});
    if (node.integrity)
      list.metadata.push_back({node.name, "metadata", metadata_scrub_body(*node.integrity)});
  }
  co_return list;
}

}  // namespace

std::span<const Route> drive_routes() {
  static constexpr std::array kRoutes{
      route<list_drives>(api::kListDrives, Audience::nodes, "predastore:ListDrives",
                         "List the drives of a node. Drive requests for another node are "
                         "forwarded. Forwarded changes require an operator.",
                         {.is_read_only = true}),
      route<reload_drives>(
          api::kReloadDrives, Audience::serving_node, "predastore:ChangeDrives",
          "Reload the drives from the node's configuration file. New drives are opened. A drive "
          "that is no longer listed is released if it is empty or has failed.",
          {.body_bytes_max = 64 * 1024}),
      route<add_drive>(api::kAddDrive, Audience::serving_node, "predastore:ChangeDrives",
                       "Add a drive, or cancel its removal. The directory must exist and be "
                       "writable by the server."),
      route<replace_drive>(api::kReplaceDrive, Audience::serving_node, "predastore:ChangeDrives",
                           "Use the disk that is mounted in place of a failed drive."),
      route<remove_drive>(
          api::kRemoveDrive, Audience::serving_node, "predastore:ChangeDrives",
          "Start the removal of a drive. The node moves its shards and then releases it. Poll the "
          "list until the drive is absent or has a removal_error."),
      route<compact_drives>(api::kCompactDrives, Audience::serving_node, "predastore:ChangeDrives",
                            "Start to free the reclaimable space of a node's online drives.",
                            {.feature = feature::kRequestedCompaction}),
      route<start_scrub>(
          api::kStartScrub, Audience::serving_node, "predastore:StartScrub",
          "Start a priority scrub of a node's drives. A running priority scrub continues."),
      route<get_scrub>(api::kGetScrub, Audience::everyone, "predastore:GetScrub",
                       "Show the scrub of every drive in the cluster. Needs no quorum.",
                       {.is_shared = true}),
  };
  return kRoutes;
}

}  // namespace predastore::admin
