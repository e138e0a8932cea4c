#include "admin/api/drives.h"

#include "admin/route.h"
#include "base/text.h"

namespace predastore::admin {
namespace {

Result<void> check_serving_node(const Call& call) {
  if (call.parameters[0] == call.drives.node) return {};
  return make_error(ErrorCode::Conflict, "this is the node " + call.drives.node +
                                             "; ask the node itself about its drives");
}

Task<Result<api::DriveList>> list_drives(const Call& call) {
  PREDA_CO_CHECK(check_serving_node(call));
  api::DriveList list;
  for (const shard::DriveInfo& drive : call.drives.drives()) {
    list.drives.push_back({.place = drive.place,
                           .id = to_hex(drive.id.span()),
                           .state = std::string{shard::name_of(drive.state)},
                           .problem = drive.problem,
                           .given_up = drive.is_given_up,
                           .leaving = drive.is_leaving,
                           .obstacle = call.drives.obstacle_of(drive.id),
                           .live_bytes = drive.status.live_bytes,
                           .used_bytes = drive.status.used_bytes,
                           .capacity_bytes = drive.status.capacity_bytes});
  }
  co_return list;
}

Task<Result<api::DriveList>> reload_drives(const Call& call, api::ReloadDrives request) {
  PREDA_CO_CHECK(check_serving_node(call));
  PREDA_CO_CHECK(co_await call.drives.change(std::move(request.replaced)));
  co_return co_await list_drives(call);
}

}  // namespace

std::span<const Route> drive_routes() {
  static constexpr std::array kRoutes{
      route<list_drives>(api::kListDrives, Audience::serving_node, "predastore:ListDrives",
                         "List the drives of the serving node."),
      route<reload_drives>(
          api::kReloadDrives, Audience::serving_node, "predastore:ChangeDrives",
          "Reload the drives from the node's configuration file. New drives are opened. A drive "
          "that is no longer listed is released if it is empty or has failed.",
          {.body_bytes_max = 64 * 1024}),
  };
  return kRoutes;
}

}  // namespace predastore::admin
