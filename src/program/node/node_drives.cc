// The drives of a node, and who is told of what they meet.
#include <algorithm>
#include <map>
#include <optional>

#include "base/text.h"
#include "drives/copies/copy_plan.h"
#include "drives/deferred_drives.h"
#include "drives/drive_upkeep.h"
#include "drives/unmounted_drive.h"
#include "journal/storage/fragment_check.h"
#include "node/node.h"
#include "node/node_parts.h"
#include "shard/drives/move_room.h"
#include "shard/store/shard_file.h"
#include "telemetry/log.h"

namespace predastore::node {
namespace {

constexpr Duration kRoomInterval = 5s;
constexpr Duration kRoomTimeout = 2s;
constexpr Duration kQueueRepairsTimeout = 5s;

chunk::NodeHealth::Drives drives_for_writes(const std::vector<shard::DriveInfo>& reported) {
  chunk::NodeHealth::Drives drives;
  std::optional<ring::Space> best;
  std::optional<std::pair<ring::Space, bool>> chosen;  // as by DriveSet::begin()
  std::uint32_t working = 0;
  std::uint32_t open = 0;
  for (const shard::DriveInfo& drive : reported) {
    if (drive.state == shard::DriveState::failed || drive.state == shard::DriveState::rebuilding)
      continue;
    ++working;
    drives.may_sleep = drives.may_sleep || drive.status.may_sleep;
    ring::Space space = ring::Space::ample;
    if (drive.state == shard::DriveState::near_full) space = ring::Space::low;
    if (drive.state == shard::DriveState::full) space = ring::Space::none;
    if (space != ring::Space::none) ++open;
    best = std::min(space, best.value_or(space));
    const std::pair rank{space, drive.has_slow_syncs};
    if (!drive.is_leaving) chosen = std::min(rank, chosen.value_or(rank));
  }
  drives.is_slow = chosen && chosen->second;
  drives.space = best.value_or(ring::Space::ample);
  if (working < reported.size()) drives.working = open;
  return drives;
}

// None where nothing is known of drives that work.
std::optional<std::uint64_t> room_for_moves(const std::vector<shard::DriveInfo>& reported,
                                            const Config& config) {
  std::optional<std::uint64_t> room;
  for (const shard::DriveInfo& drive : reported) {
    if (drive.state == shard::DriveState::failed || drive.state == shard::DriveState::rebuilding)
      continue;
    room = room.value_or(0) + shard::room_for_moves(drive, config.near_full_percent / 100.0,
                                                    config.full_percent / 100.0);
  }
  return room;
}

void note_drives(chunk::PoolHealth& health, NodeId node, const cluster::NodeStatus& status,
                 const Config& config) {
  std::map<Pool, std::vector<shard::DriveInfo>> by_pool;
  for (const shard::DriveInfo& drive : status.drives) by_pool[drive.pool].push_back(drive);
  std::map<Pool, chunk::NodeHealth::Drives> for_writes;
  for (const auto& [pool, reported] : by_pool) {
    for_writes[pool] = drives_for_writes(reported);
    if (const auto room = room_for_moves(reported, config))
      health.of(pool).set_room_for_moves(node, *room);
  }
  health.set_drives(node, std::move(for_writes));
}

Result<void> defer_drives(const std::set<std::string>& directories,
                          std::vector<shard::DrivePart>& parts) {
  std::erase_if(parts, [&](const auto& part) { return directories.contains(part.at.directory); });
  if (parts.empty())
    return make_error(
        ErrorCode::Conflict,
        "the node needs a drive without a pool until the cluster has raised its level");
  for (const std::string& directory : directories)
    telemetry::log_warn(
        "skipped a new drive with a pool. Restart the node when the cluster has raised its level",
        {{"place", directory}});
  return {};
}

}  // namespace

Task<Result<void>> Node::open_drives() {
  shard::DriveSetOptions options;
  options.list_path = drive_list_of(config());
  options.has_metadata_copies = options_.copies && config().metadata.copies > 1;
  options.drives = drives::drive_parts_of(config());
  const std::set<std::string> labelled = co_await drives::find_first_labels(env_, &options);
  // A label would prevent the return to a release without pools.
  if (!labelled.empty()) {
    const Result<void> opened = co_await open_state();  // open_metadata() handles a failure
    if (opened && parts_->state_machine->is_initialised() &&
        parts_->state_machine->feature_level() < feature::kPools) {
      PREDA_CO_CHECK(defer_drives(labelled, options.drives));
    }
  }
  options.store.cluster = config().cluster_id;
  options.store.node = config().node_id;
  options.store.near_full_share = config().near_full_percent / 100.0;
  options.store.full_share = config().full_percent / 100.0;
  options.store.shard_file_size_bytes = options_.shard_file_size_bytes;
  options.store.has_automatic_file_size = options_.has_automatic_shard_file_size;
  options.memory_limit_bytes = options_.memory_limit_bytes;
  options.store.direct_io = options_.direct_io;
  options.store.run_compaction = !is_read_only();
  options.store.open_files_max = options_.shard_files_open_max;
  drives::set_upkeep(options.store, config().upkeep);
  options.give_up_after = options_.drive_give_up_after;
  options.make_access = drives::guard_mounts(config(), options_.make_drive);
  options.store.open_index = options_.open_kv;
  options.store.on_damage = [this](const shard::Damage& damage) {
    telemetry::log_warn("found damaged data on a drive",
                        {{"drive", to_hex(damage.drive.span())},
                         {"file", damage.file_id.value()},
                         {"file_name", shard::shard_file_name(damage.file_id)},
                         {"offset", damage.offset_bytes},
                         {"detail", damage.detail}});
    if (damage.key && !damage.is_queued_by_scrub) note_damage(*damage.key);
  };
  connect_scrub(options.store);
  options.store.on_receipt = [this](const ShardKey& key, WriteId write_id) {
    if (parts_->care) parts_->care->exact_marks().new_shards().note_stored({key, write_id});
  };
  PREDA_CO_TRY(parts_->drives, co_await shard::DriveSet::open(env_, std::move(options)));
  parts_->saver = std::make_unique<drives::NodeSaver>(metadata_env_, config(), *parts_->drives);
  parts_->local_shards =
      std::make_unique<shard::LoopLocalShards>(env_, env_.executor, *parts_->drives);
  parts_->shard_server = std::make_unique<shard::ShardServer>(env_, *parts_->local_shards);
  parts_->shard_server->attach(parts_->server);
  parts_->shards = std::make_unique<shard::RoutedShardService>(
      env_, config().node_id, parts_->local_shards.get(), parts_->client,
      config().tunables.peer_streams_max);
  parts_->shards->relay().attach(parts_->server, [this] { return others(); });
  co_return Result<void>{};
}

// The drives open before the metadata and the journal, and close after them.
void Node::connect_scrub(shard::ShardStoreOptions& options) {
  options.queue_repairs = std::bind_front(&Node::queue_repairs, this);
  options.has_clients = [this] { return parts_->meter.load().in_flight > 0; };
  options.journal.subdirectory = journal::kJournalDirectory;
  options.journal.verify = std::bind_front(journal::verify_fragment_file, config().cluster_id);
  options.journal.report_damage = [this](const DriveId& drive, const std::set<std::string>& names) {
    return is_running_ && features().journal->store().report_damage(shard::short_id(drive), names);
  };
}

Task<Result<void>> Node::queue_repairs(std::vector<ShardKey> damaged) {
  if (!is_running_ || parts_->stopping.is_stopping())
    co_return make_error(ErrorCode::Unavailable, "the node is starting or stopping");
  co_return co_await meta().report_damage(std::move(damaged),
                                          env_.clock.now() + kQueueRepairsTimeout);
}

void Node::open_drive_tasks() {
  repair::DriveCareOptions care = options_.care;
  care.report_interval = options_.write_epoch_interval;
  parts_->care = std::make_unique<repair::DriveCare>(env_, config().node_id, care, *parts_->meta,
                                                     *parts_->drives);
  repair::DriveBalanceOptions balance = options_.balance;
  balance.self = config().node_id;
  balance.note_path = config().data_dir + "/drives.moving";
  balance.watermarks = {config().near_full_percent / 100.0, config().full_percent / 100.0};
  balance.load = [this] { return parts_->meter.load(); };
  parts_->balance = std::make_unique<repair::DriveBalance>(env_, std::move(balance), *parts_->meta,
                                                           *parts_->drives);
  meta::MetadataScrub::Options scrub{
      .directory = meta_directory(config()),
      .period = std::chrono::hours{config().upkeep.scrub_period_hours},
      .has_clients =
          [this] {
            return parts_->meter.load().in_flight > 0 || parts_->heal_peers->load().in_flight > 0;
          },
      .has_standby_copy =
          [this] {
            // A failover to a damaged copy would end the service.
            const auto& passive = options_.copies;
            return passive && passive->has_standby() && !passive->is_scrub_pending() &&
                   passive->status().whole > 1;
          }};
  const meta::StateComparison::Parts compared{config().node_id, state(), replica(), meta(),
                                              parts_->client};
  parts_->scrub = std::make_unique<meta::MetadataScrub>(metadata_env_, std::move(scrub), compared);
  parts_->attached->task(*parts_->scrub);
  parts_->attached->messages({rpc::MessageType::compare_state}, parts_->scrub->comparison());
  const auto check_journal = [this](DriveId drive, Instant deadline) {
    return features().journal->departure().check_released(
        {config().node_id, shard::short_id(drive).value()}, deadline);
  };
  const auto scrub_metadata = [this] {
    if (options_.copies) options_.copies->request_scrub();
    parts_->scrub->request_pass();
  };
  const drives::DriveManager::Parts parts{config(),
                                          drives(),
                                          meta(),
                                          [this] { return rs(); },
                                          *parts_->balance,
                                          *parts_->saver,
                                          options_.copies.get(),
                                          options_.make_drive,
                                          check_journal,
                                          scrub_metadata};
  parts_->drive_manager = std::make_unique<drives::DriveManager>(env_, parts);
  const drives::DriveRouter::Parts router{config().node_name, registry(), parts_->peers,
                                          *parts_->drive_manager, parts_->client};
  parts_->drive_router = std::make_unique<drives::DriveRouter>(env_.clock, router);
}

const repair::DriveBalance& Node::balance() const { return *parts_->balance; }

// Makes the copies follow the node's drives and erasure coding scheme until Copies::close().
Task<void> Node::follow_drives() {
  const auto space = co_await metadata_env_.files.space(config().data_dir);
  const std::uint64_t file_system = space ? space->failure_domain() : 0;
  options_.copies->follow([this, file_system] {
    drives::CopyFacts facts;
    facts.configured = config().metadata.copies;
    facts.rs = rs();
    // This also runs while the node can return to 0.1.0, which would ignore new copies.
    facts.is_voter =
        replica().status().is_voter && state().feature_level() >= feature::kAutomaticCopies;
    facts.data_dir = config().data_dir;
    facts.file_system = file_system;
    facts.configured_disk = config().configured_data_disk;
    facts.drives = drives().drives();
    return drives::plan_copies(facts);
  });
}

Task<void> Node::watch_metadata_space() {
  while (!parts_->stopping.is_stopping()) {
    const auto space = co_await metadata_env_.files.space(config().data_dir);
    Duration interval = kRoomInterval;
    if (space) {
      parts_->data_file_system = space->file_system;
      const MetadataRoom room =
          metadata_room(*space, drives().drives(), config().full_percent / 100.0);
      parts_->metadata_space.set_own(room);
      interval = room.check_after;
    }
    (void)co_await parts_->stopping.sleep_for(interval);
  }
}

// Tells the chunk writers which nodes are slow, or short of space or drives.
Task<void> Node::watch_room() {
  parts_->chunks->pool_health().expect_reports();
  while (!parts_->stopping.is_stopping()) {
    const std::vector<NodeRecord> nodes = parts_->registry->nodes();
    bool is_voter_near_full = false;
    for (const NodeRecord& node : nodes) {
      if (parts_->stopping.is_stopping()) co_return;
      const NodeId id = node.node;
      const auto status = co_await ping(id, env_.clock.now() + kRoomTimeout);
      // Writes find out that a node is down, and what it reports when it returns may differ.
      if (!status) parts_->chunks->pool_health().set_drives(id, {});
      if (!status) continue;
      note_drives(parts_->chunks->pool_health(), id, *status, config());
      if (id != config().node_id && status->is_metadata_near_full) is_voter_near_full = true;
      tell_loops(node);
    }
    parts_->metadata_space.set_other_voters(is_voter_near_full);
    (void)co_await parts_->stopping.sleep_for(nodes.empty() ? kRoomInterval / 10 : kRoomInterval);
  }
}

}  // namespace predastore::node
