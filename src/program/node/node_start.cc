#include "node/node_start.h"

#include <functional>
#include <utility>

#include "drives/saved_files.h"
#include "drives/unmounted_drive.h"
#include "model/limits.h"

namespace predastore::node {
namespace {

NodeOptions configured_options(const Config& config) {
  NodeOptions options;
  options.config = config;
  options.write_epoch_interval = std::chrono::seconds{config.repair.write_epoch_seconds};
  options.raft_log_bytes = config.metadata.log_bytes;
  options.shard_file_size_bytes = config.tunables.shard_file_bytes;
  options.has_automatic_shard_file_size = !config.tunables.is_shard_file_size_set;
  options.limits.write_epochs = config.repair.commit_epochs;
  options.limits.garbage_epochs = config.repair.garbage_epochs;
  options.limits.inline_max_bytes = kInlineDefaultBytes;
  options.care.audit.sweep_interval = std::chrono::seconds{config.repair.sweep_seconds};
  options.care.audit.reconcile_interval = std::chrono::seconds{config.repair.reconcile_seconds};
  options.care.audit.state_path = config.data_dir + "/shards.audit";
  options.care.checked_path = config.data_dir + "/shards.checked";
  if (config.upkeep.scrub_period_hours > 0)
    options.care.audit.spread = std::chrono::hours{config.upkeep.scrub_period_hours};
  options.keyring_path = keyring_path_of(config);
  options.sealing_paths = {default_sealing_path(drives::absolute_path(config.path)),
                           drives::absolute_path(config.data_dir) + "/" + kSealingFile};
  if (options.sealing_paths[0] == options.sealing_paths[1]) options.sealing_paths.pop_back();
  return options;
}

}  // namespace

Task<Result<std::unique_ptr<Node>>> start_node(Environment env, Config config, Platform* platform) {
  raft::CopiesOptions copies = platform->copy_limits();
  copies.on_left = std::bind_front(&Platform::exit_process, platform, ExitCause::failover);
  copies.on_diverged = std::bind_front(&Platform::exit_process, platform, ExitCause::diverged);
  const drives::MakeDrive make_drive = drives::guard_mounts(config, platform->drive_factory());
  PREDA_CO_TRY(drives::MetadataPlace place,
               co_await drives::find_metadata(env, config, make_drive, std::move(copies)));
  if (!config.read_only_reason.empty() && place.copies) {
    co_await place.copies->close();  // the newest copy is selected, and will not change
    place.copies.reset();
  }
  auto node = co_await open_node_at(env, place, platform);
  if (!node && place.copies) co_await place.copies->close();
  co_return std::move(node);
}

Task<Result<std::unique_ptr<Node>>> open_node_at(Environment env, drives::MetadataPlace place,
                                                 Platform* platform) {
  PREDA_CO_CHECK(drives::check_mounted(place.config, place.config.data_dir));
  PREDA_CO_TRY(const Platform::Endpoint endpoint, co_await platform->open_endpoint(place.config));
  NodeOptions options = configured_options(place.config);
  options.copies = place.copies;
  options.make_drive = platform->drive_factory();
  options.prober = endpoint.prober;
  options.presence = endpoint.presence;
  while (options.presence && options.presence->incarnation == 0)
    options.presence->incarnation = env.random.next_u64();
  options.refuse = std::bind_front(&Platform::exit_process, platform, ExitCause::rejected);
  options.on_data_disk_failed =
      std::bind_front(&Platform::exit_process, platform, ExitCause::data_disk_failed);
  PREDA_CO_CHECK(platform->equip(options));
  co_return co_await Node::open(env, *endpoint.transport, std::move(options));
}

const char* exit_message(ExitCause cause) {
  switch (cause) {
    case ExitCause::failover:
      return "stopped for a metadata failover; the next start uses a passive copy";
    case ExitCause::diverged: return "stopped because the metadata copies have diverged";
    case ExitCause::data_disk_failed:
      return "stopped because the disk of the data directory has failed. Stop the service, repair "
             "the disk or mount an empty one in its place, and start the service";
    case ExitCause::rejected: break;
  }
  return "stopped because the cluster rejected this node";
}

}  // namespace predastore::node
