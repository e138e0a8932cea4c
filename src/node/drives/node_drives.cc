// The drives of a node, and who is told of what they meet.
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>

#include "base/text.h"
#include "model/rs_scheme.h"
#include "node/drives/drive_upkeep.h"
#include "node/drives/unmounted_drive.h"
#include "node/node.h"
#include "node/node_parts.h"
#include "raft/copies/copies.h"
#include "ring/ring.h"
#include "shard/drives/move_room.h"
#include "telemetry/log.h"

namespace predastore::node {
namespace {

constexpr Duration kRoomInterval = 5s;
constexpr Duration kRoomTimeout = 2s;
constexpr Duration kAskTimeout = 10s;

// All drives that work are above their low watermark.
bool is_near_full(const cluster::NodeStatus& status) {
  bool is_any_filling = false;
  for (const shard::DriveInfo& drive : status.drives) {
    if (drive.state == shard::DriveState::ok) return false;
    is_any_filling = is_any_filling || drive.state == shard::DriveState::near_full ||
                     drive.state == shard::DriveState::full;
  }
  return is_any_filling;
}

// None where nothing is known of drives that work.
std::optional<std::uint64_t> room_for_moves(const cluster::NodeStatus& status,
                                            const Config& config) {
  std::optional<std::uint64_t> room;
  for (const shard::DriveInfo& drive : status.drives) {
    if (drive.state == shard::DriveState::failed || drive.state == shard::DriveState::rebuilding)
      continue;
    room = room.value_or(0) + shard::room_for_moves(drive, config.near_full_percent / 100.0,
                                                    config.full_percent / 100.0);
  }
  return room;
}

std::vector<shard::DrivePart> parts_of(const Config& config) {
  std::vector<shard::DrivePart> parts;
  for (const DriveEntry& entry : drives_of(config))
    parts.push_back({{entry.directory, entry.place}, entry.capacity_bytes, entry.is_leaving});
  return parts;
}

// The metadata that is in use stays where it is while the node runs.
Result<void> check_metadata(const Config& config, const std::vector<shard::DrivePart>& wanted) {
  for (const DriveEntry& drive : drives_of(config)) {
    if (!config.data_dir.starts_with(drive.directory + "/metadata/")) continue;
    const bool stays = std::ranges::any_of(wanted, [&drive](const shard::DrivePart& part) {
      return part.at.directory == drive.directory && !part.is_leaving;
    });
    if (!stays)
      return make_error(ErrorCode::Conflict,
                        fmt::format("the metadata of this node is in use on this drive. Stop the "
                                    "node, rename {}, and start the node: it goes on with another "
                                    "copy. Then remove the drive",
                                    config.data_dir));
  }
  return {};
}

}  // namespace

Task<Result<void>> Node::change_drives(std::string replaced) {
  if (is_saved_config(config().path))
    co_return make_error(ErrorCode::Conflict,
                         "cannot change drives while the disk with predastore.toml is missing. "
                         "Replace that disk and restart the node");
  PREDA_CO_TRY(const std::string text, load_text(config().path));
  const ConfigCheck check = check_config(text, config().path);
  if (!check.config) co_return make_error(ErrorCode::InvalidArgument, check.report(config().path));
  std::string directory;
  for (const DriveEntry& entry : drives_of(*check.config)) {
    if (entry.place == replaced) directory = entry.directory;
  }
  if (!replaced.empty() && directory.empty())
    co_return make_error(ErrorCode::NotFound,
                         "the configuration has no drive with the path " + replaced);
  std::vector<shard::DrivePart> parts = parts_of(*check.config);
  PREDA_CO_CHECK(check_metadata(config(), parts));
  PREDA_CO_CHECK(co_await check_leavers(parts));
  auto changed = co_await parts_->drives->change_to(std::move(parts), std::move(directory));
  if (changed && options_.copies) changed = co_await options_.copies->apply_drive_changes();
  parts_->balance->look_now();
  co_await parts_->saver->save_now();
  co_return changed;
}

// Before a drive begins to leave: chunks with several shards on this node need as many drives. Else
// new ones would lack a shard from this moment on.
Task<Result<void>> Node::check_leavers(std::vector<shard::DrivePart> wanted) {
  const std::vector<shard::DriveInfo> drives = parts_->drives->drives();
  std::size_t staying = 0;
  bool is_any_new = false;
  for (const shard::DrivePart& part : wanted) {
    const auto now = std::ranges::find(drives, part.at.directory, &shard::DriveInfo::directory);
    const bool works = now == drives.end() || now->state != shard::DriveState::failed;
    if (!part.is_leaving && works) ++staying;
    is_any_new =
        is_any_new || (part.is_leaving && works && now != drives.end() && !now->is_leaving);
  }
  if (!is_any_new) co_return Result<void>{};
  const Instant deadline = env_.clock.now() + kAskTimeout;
  PREDA_CO_TRY(const meta::Topology topology, co_await meta().topology(deadline));
  PREDA_CO_TRY(const std::vector<BucketRecord> buckets, co_await meta().list_buckets(deadline));
  PREDA_CO_TRY(const ring::Ring ring, ring::Ring::make(topology.ring));
  std::set<RsConfig> schemes = topology.schemes;
  for (const BucketRecord& bucket : buckets) schemes.insert(bucket.rs);
  schemes.insert(rs());
  for (const RsConfig scheme : schemes) {
    const std::size_t needed = std::max<std::size_t>(1, ring.shards_on_one_node(scheme.width()));
    if (staying >= needed) continue;
    co_return make_error(
        ErrorCode::Conflict,
        fmt::format("chunks of {} need {} drives here, and {} would be left. Add a drive first",
                    to_text(scheme), needed, staying));
  }
  co_return Result<void>{};
}

Task<Result<void>> Node::open_drives() {
  shard::DriveSetOptions options;
  options.list_path = drive_list_of(config());
  options.has_metadata_copies = options_.copies && config().metadata.copies > 1;
  options.drives = parts_of(config());
  options.store.cluster = config().cluster_id;
  options.store.node = config().node_id;
  options.store.near_full_share = config().near_full_percent / 100.0;
  options.store.full_share = config().full_percent / 100.0;
  options.store.shard_file_size_bytes = options_.shard_file_size_bytes;
  options.store.direct_io = options_.direct_io;
  options.store.open_files_max = options_.shard_files_open_max;
  set_upkeep(options.store, config().upkeep);
  options.give_up_after = options_.drive_give_up_after;
  options.make_access = guard_mounts(config(), options_.make_drive);
  options.store.open_index = options_.open_kv;
  options.store.on_damage = [this](const shard::Damage& damage) {
    telemetry::log_warn("find damage on the drive", {{"drive", to_hex(damage.drive.span())},
                                                     {"file", damage.file_id.value()},
                                                     {"offset", damage.offset_bytes},
                                                     {"detail", damage.detail}});
    if (damage.key) note_damage(*damage.key);
  };
  options.store.is_damage_told = [this] {
    return parts_->repairer != nullptr && parts_->repairer->reports_waiting() == 0;
  };
  PREDA_CO_TRY(parts_->drives, co_await shard::DriveSet::open(env_, std::move(options)));
  parts_->saver = std::make_unique<NodeSaver>(metadata_env_, config(), *parts_->drives);
  parts_->gate = std::make_unique<shard::GatedShards>(*parts_->drives);
  parts_->shard_server = std::make_unique<shard::ShardServer>(env_, *parts_->gate);
  parts_->shard_server->attach(parts_->server);
  parts_->shards = std::make_unique<shard::RoutedShardService>(env_, config().node_id,
                                                               parts_->gate.get(), parts_->client,
                                                               config().tunables.peer_streams_max);
  parts_->shards->relay().attach(parts_->server, [this] {
    const bool can_relay = parts_->state_machine->feature_level() >= feature::kShardRelay;
    return can_relay ? others() : std::vector<NodeId>{};
  });
  co_return Result<void>{};
}

// Nodes that are near full get no new shards while others have room (ChunkWriter).
Task<void> Node::watch_room() {
  while (!parts_->stopping.is_stopping()) {
    const std::vector<NodeRecord> nodes = parts_->registry->nodes();
    for (const NodeRecord& node : nodes) {
      if (parts_->stopping.is_stopping()) co_return;
      const NodeId id = node.node;
      const auto status = co_await ping(id, env_.clock.now() + kRoomTimeout);
      if (!status) continue;
      parts_->chunks->health().set_near_full(id, is_near_full(*status));
      tell_loops(node);
      const auto room = room_for_moves(*status, config());
      if (room) parts_->chunks->health().set_room_for_moves(id, *room);
    }
    (void)co_await parts_->stopping.sleep_for(kRoomInterval);
  }
}

}  // namespace predastore::node
