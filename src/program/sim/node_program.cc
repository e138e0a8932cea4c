#include "sim/node_program.h"

#include <algorithm>
#include <utility>

#include "node/node_start.h"
#include "sim/key_value.h"

namespace predastore::sim {
namespace {

void configure_drives(node::Config& config, const Tunables& tunables, std::size_t machine) {
  const std::vector<Pool> pools = tunables.pools_of(machine);
  config.drive_count = static_cast<std::uint32_t>(pools.size());
  if (tunables.leaving_drives.empty() && tunables.drive_pools.empty()) return;
  config.drives = node::drives_of(config);
  for (std::size_t drive = 0; drive < pools.size(); ++drive) {
    config.drives[drive].is_leaving = tunables.leaving_drives.contains(drive);
    if (!pools[drive].is_default()) config.drives[drive].pool = pools[drive];
  }
}

class SimPlatform final : public node::Platform {
 public:
  SimPlatform(SimDisk& disk, Life& life, std::size_t machine, const Tunables& tunables)
      : disk_(disk),
        life_(life),
        machine_(machine),
        tunables_(tunables),
        prober_(tunables.has_presence ? life.network.make_prober(life.node) : nullptr) {}

  drives::MakeDrive drive_factory() override { return {}; }

  raft::CopiesOptions copy_limits() const override {
    raft::CopiesOptions limits;
    limits.log_file_bytes = 64U << 10;
    limits.log_bytes = 256U << 10;
    limits.retry_after = 5s;
    return limits;
  }

  Task<Result<Endpoint>> open_endpoint(node::Config config) override {
    Endpoint endpoint{life_.transport.get(), prober_.get()};
    if (tunables_.has_presence)
      endpoint.presence = cluster::Presence{.place = machine_ + 1, .where = config.node_name};
    co_return endpoint;
  }

  Result<void> equip(node::NodeOptions& options) override {
    // NodeSaver does not use the environment's files, and would write to the real machine.
    PREDA_ASSERT(!options.config.is_saved_on_drives);
    options.open_kv = std::bind_front(&SimPlatform::open_kv, this);
    if (!tunables_.has_keyring) {
      options.keyring_path.clear();
      options.sealing_paths.clear();
    } else if (!tunables_.is_installed) {
      options.keyring_path = options.config.data_dir + "/" + node::kKeyringFile;
      options.sealing_paths = {options.sealing_paths.back()};
    }
    if (!tunables_.is_installed) options.refuse = options.on_data_disk_failed = nullptr;
    shrink(options);
    return {};
  }

  void exit_process(node::ExitCause cause, const std::string& reason) override {
    const bool is_disk_fault =
        cause == node::ExitCause::failover || cause == node::ExitCause::data_disk_failed;
    life_.exit(make_error(is_disk_fault ? ErrorCode::Io : ErrorCode::Conflict, reason));
  }

 private:
  Result<std::unique_ptr<kv::KeyValueStore>> open_kv(kv::RocksOptions store) {
    if (life_.is_dead) return make_error(ErrorCode::Io, "the machine is off");
    return open_sim_store(disk_, std::move(store));
  }

  // Sizes and times that are smaller than a configuration allows.
  void shrink(node::NodeOptions& options) const {
    options.limits = tunables_.limits;
    options.run_repair = tunables_.run_repair;
    options.chunk_size_bytes = tunables_.chunk_size_bytes;
    options.election_timeout = tunables_.election_timeout;
    options.heartbeat_interval = tunables_.heartbeat_interval;
    options.flush.interval = tunables_.flush_interval;
    options.write_epoch_interval = tunables_.write_epoch_interval;
    options.repair_interval = tunables_.repair_interval;
    options.drive_give_up_after = tunables_.drive_give_up_after;
    options.first_level = tunables_.first_level;
    if (machine_ < tunables_.known_levels.size())
      options.known_level = tunables_.known_levels[machine_];
    options.checkpoint_interval = tunables_.checkpoint_interval;
    options.upgrade_interval = 1s;
    options.upgrade_wait = tunables_.upgrade_wait;
    options.care.audit.sweep_interval = tunables_.sweep_interval;
    options.care.audit.reconcile_interval = tunables_.reconcile_interval;
    options.care.audit.again_after = {5s, 40s};
    if (!tunables_.checks_new_shards) options.care.checked_path.clear();
    options.balance.interval = 1s;
    options.balance.rest = 20s;
  }

  SimDisk& disk_;
  Life& life_;
  std::size_t machine_;
  const Tunables& tunables_;
  std::unique_ptr<net::Prober> prober_;
};

}  // namespace

Tunables Tunables::draw(SimRandom& random) {
  Tunables tunables;
  tunables.chunk_size_bytes = static_cast<std::uint32_t>(64 * 1024 * random.between(2, 6));
  tunables.shard_file_size_bytes = 256 * 1024 << random.below(4);
  tunables.election_timeout = random.between(Duration{300ms}, Duration{1s});
  tunables.heartbeat_interval = tunables.election_timeout / 6;
  tunables.write_epoch_interval = random.between(Duration{1s}, Duration{8s});
  tunables.repair_interval = random.between(Duration{100ms}, Duration{1s});
  tunables.limits.part_size_min_bytes = 100 * 1024;
  if (random.below(2) == 0) tunables.sweep_interval = random.between(Duration{1s}, Duration{10s});
  if (random.below(2) == 0)
    tunables.reconcile_interval = random.between(Duration{2s}, Duration{20s});
  if (random.below(3) == 0) tunables.limits.write_epochs = random.between(4, 12);
  if (random.below(3) == 0) tunables.limits.session_epochs = random.between(3, 12);
  tunables.drive_count = static_cast<std::uint32_t>(random.between(1, 2));
  if (random.below(2) == 0)
    tunables.limits.inline_max_bytes = static_cast<std::uint32_t>(random.between(1, 32 * 1024));
  if (random.below(2) == 0) tunables.raft_log_bytes = 32 * 1024 << random.below(4);
  tunables.flush_interval = random.between(Duration{1s}, Duration{15s});
  if (random.below(2) == 0) tunables.first_level = kLowestServedLevel;
  tunables.upgrade_wait = random.between(Duration{1s}, Duration{30s});
  return tunables;
}

std::vector<Pool> Tunables::pools_of(std::size_t machine) const {
  if (drive_pools.empty()) return std::vector<Pool>(drive_count);
  return drive_pools[machine % drive_pools.size()];
}

std::string Tunables::to_string() const {
  return "rs " + std::to_string(rs.data_shards) + "+" + std::to_string(rs.parity_shards) +
         ", chunk " + std::to_string(chunk_size_bytes / 1024) + " KiB, shard file " +
         std::to_string(shard_file_size_bytes / 1024) + " KiB, drives " +
         std::to_string(drive_count) + ", raft log " + std::to_string(raft_log_bytes / 1024) +
         " KiB, feature level " + std::to_string(static_cast<std::uint32_t>(first_level)) +
         (loop_count == 1 ? "" : ", event loops " + std::to_string(loop_count)) +
         (drive_pools.empty() ? "" : ", pools") + (has_presence ? ", presence" : "") +
         (has_keyring ? ", key files" : "");
}

NodeProgram::NodeProgram(SimDisk& disk, Life& life, std::size_t machine, std::size_t machine_count,
                         const Tunables& tunables, std::size_t voter_count)
    : life_(life),
      tunables_(tunables),
      platform_(std::make_unique<SimPlatform>(disk, life, machine, tunables_)) {
  while (life.loops.size() + 1 < tunables.loop_count) life.add_loop();
  node::Config& config = config_;
  config.cluster_id = cluster_id();
  config.cluster_id.bytes[1] = tunables.site;
  const auto add = [&](std::size_t i) {
    node::NodeEntry entry;
    entry.id = NodeId{i + 1};
    entry.name = "n" + std::to_string(i + 1);
    entry.cluster_address = entry.name + ":7700";
    entry.has_meta = i < machine_count && i < voter_count;
    const auto drives =
        static_cast<std::uint32_t>(std::ranges::count(tunables.pools_of(i), Pool{}));
    if (machine_count < tunables.rs.width()) entry.drives = std::max(drives, 1U);
    config.nodes.push_back(std::move(entry));
  };
  for (std::size_t i = 0; i < machine_count; ++i) add(i);
  if (machine >= machine_count) add(machine);
  const node::NodeEntry& self = config.nodes[std::min(machine, machine_count)];
  config.node_id = self.id;
  config.node_name = self.name;
  config.drive_capacity_bytes = tunables.drive_capacity_bytes;
  config.data_dir = kDataDirectory;
  configure_drives(config, tunables, machine);
  config.rs = tunables.rs;
  config.is_rs_automatic = tunables.is_rs_automatic;
  config.region = "us-east-1";
  config.limits.put_memory_bytes = 32u << 20;
  config.limits.get_memory_bytes = 32u << 20;
  config.tunables.shard_file_bytes = tunables.shard_file_size_bytes;
  config.tunables.is_shard_file_size_set = true;
  config.metadata.log_bytes = tunables.raft_log_bytes;
  config.upkeep.scrub_period_hours = tunables.scrub_period_hours;
  if (!tunables.is_installed) return;
  config.path = std::string{kHomeDirectory} + "/predastore.toml";
  config.configured_data_dir = config.data_dir;
  config.metadata.copies = 0;  // the default of a configuration file
}

NodeProgram::~NodeProgram() = default;

std::string NodeProgram::drive_directory(std::size_t drive) {
  return std::string{kDataDirectory} + "/drives/" + std::to_string(drive);
}

ClusterId NodeProgram::cluster_id() {
  ClusterId id;
  id.bytes[0] = std::byte{7};
  return id;
}

Task<Result<std::unique_ptr<node::Node>>> NodeProgram::open_node() {
  const Environment env = life_.host.environment();
  if (!tunables_.is_installed) {
    const drives::MetadataPlace place{config_, nullptr};
    co_return co_await node::open_node_at(env, place, platform_.get());
  }
  // A node writes key files only next to an existing configuration file.
  const FileMode create{.write = true, .create = true};
  PREDA_CO_CHECK(co_await env.files.create_directories(kHomeDirectory));
  PREDA_CO_CHECK(co_await env.files.open(config_.path, create));
  co_return co_await node::start_node(env, config_, platform_.get());
}

Task<Result<void>> NodeProgram::open() {
  PREDA_CO_TRY(node_, co_await open_node());
  dispatcher_ = std::make_unique<admin::Dispatcher>(node_->admin_services());
  for (const auto& loop : life_.loops) {
    const auto connect = [this,
                          own = loop.get()]() -> Task<Result<std::unique_ptr<net::Transport>>> {
      co_return life_.network.attach_loop(life_.node, own->process, own->clock);
    };
    node::Node::Connect own_connections;
    if (tunables_.loops_call_others) own_connections = connect;
    PREDA_CO_TRY(node::LoopStore * store,
                 co_await node_->open_store(loop->environment(), std::move(own_connections)));
    stores_.push_back(store);
  }
  co_return Result<void>{};
}

}  // namespace predastore::sim
