#include "drives/node_saver.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "cluster/members/members_file.h"
#include "crypto/trust.h"
#include "drives/mount_points.h"
#include "env/config_files.h"
#include "telemetry/log.h"

namespace predastore::drives {
namespace {

constexpr Duration kSaveInterval = 60s;
constexpr Duration kSaveWaitMax = 4s;

struct StoredLocation {
  std::optional<shard::DriveMap> map;
  std::optional<std::string> mount_point;
};

// A stolen drive must not admit a machine to a cluster. With `server DIR`, the keys are on a data
// disk anyway, and the node must start without that disk.
SavedKeys keys_to_save(const node::Config& config, const StartupFiles& files,
                       std::size_t drive_count) {
  bool has_peers = config.nodes.size() > 1;
  if (const auto file = files.contents.find(kMembersFile); file != files.contents.end()) {
    const auto members = cluster::decode_known_members(as_bytes(file->second));
    has_peers = !members || members->nodes.size() > 1;
  }
  return {drive_count > 1, !has_peers || is_home_on_data_disk(config)};
}

// A drive beneath the home directory gets no configuration, but it can outlive that directory. An
// adoption then needs the addresses of the nodes.
Result<void> save_members(const StartupFiles& files, const std::string& drive) {
  const auto members = files.contents.find(kMembersFile);
  if (members == files.contents.end() || !host_files().exists(drive + kSavedDirectory)) return {};
  const std::string path = drive + kSavedDirectory + "/members";
  if (const auto stored = host_files().load(path); stored && *stored == members->second) return {};
  return host_files().replace(path, members->second, kPrivateFile);
}

// `locations` are those that could be read. The others keep their last known id and mount point.
shard::DriveMap next_drive_map(const node::Config& config,
                               const std::vector<shard::DriveInfo>& drives,
                               const std::map<std::string, StoredLocation>& locations,
                               const std::optional<StartupFiles>& files) {
  shard::DriveMap last;
  shard::DriveMap next;
  next.cluster = config.cluster_id;
  next.node = config.node_id;
  next.mount_points.insert(config.absent_mounts.begin(), config.absent_mounts.end());
  for (const auto& [directory, location] : locations) {
    if (location.mount_point) next.mount_points.insert(*location.mount_point);
    const std::optional<shard::DriveMap>& map = location.map;
    if (map && map->node == config.node_id && map->generation > last.generation) last = *map;
  }
  for (const shard::DriveInfo& drive : drives) {
    const std::string directory = absolute_path(drive.directory);
    const auto known = last.drives.find(directory);
    const bool is_remembered = drive.id == DriveId{} && known != last.drives.end();
    next.drives[directory] = is_remembered ? known->second : drive.id;
    const Pool pool = is_remembered ? last.pool_of(known->second) : drive.pool;
    if (!pool.is_default()) next.pools[next.drives[directory]] = pool;
    if (!locations.contains(directory))
      next.mount_points.insert(last.mount_points.begin(), last.mount_points.end());
  }
  next.files_checksum = files ? startup_checksum(*files) : last.files_checksum;
  next.generation = last.generation;
  if (next != last) ++next.generation;
  return next;
}

}  // namespace

NodeSaver::NodeSaver(Environment env, const node::Config& config, shard::DriveSet& drives)
    : PeriodicTask(env.clock, {"save-configuration", kSaveInterval, true}),
      env_(env),
      config_(config),
      drives_(drives),
      saved_(env.clock),
      bundle_(env.blocking, config) {}

Instant NodeSaver::next_run(Instant now) {
  const bool is_converting = now < converting_until_ && !bundle_.exposure().empty();
  if (is_converting) return now + 1s;
  // The keys are about to change, and the warning must end soon after `cert rotate finish`.
  return trusts_several_cas_ ? now + 10s : PeriodicTask::next_run(now);
}

void NodeSaver::set_policy(BundlePolicy policy) {
  if (std::exchange(bundle_.policy, policy) == policy) return;
  wake();
  if (bundle_.key_id().empty() && policy != BundlePolicy::awaits_secret) return;
  converting_until_ = env_.clock.now() + 15s;
  if (on_drive_change) on_drive_change();
}

void NodeSaver::set_public_keys(std::vector<std::string> public_keys, bool locks_home) {
  if (bundle_.public_keys == public_keys && bundle_.locks_home == locks_home) return;
  bundle_.locks_home = locks_home;
  bundle_.public_keys = std::move(public_keys);
  converting_until_ = env_.clock.now() + 60s;
  wake();
}

Task<void> NodeSaver::update_bundle() {
  const std::string previous = bundle_.has_run() ? bundle_.key_id() : "";
  const bool had_drive_key = bundle_.has_drive_key();
  const std::size_t drive_count = drives_.drives().size();
  const bool had_plain_keyrings = bundle_.has_plain_keyrings();
  const bool had_encrypted_home = bundle_.has_encrypted_home();
  co_await bundle_.update(targets(), drive_count);
  if (bundle_.key_id() == previous && bundle_.has_plain_keyrings() == had_plain_keyrings &&
      bundle_.has_drive_key() == had_drive_key &&
      bundle_.has_encrypted_home() == had_encrypted_home)
    co_return;
  if (!bundle_.key_id().empty() && bundle_.has_run())
    converting_until_ = std::max<Instant>(converting_until_, env_.clock.now() + 15s);
  if (on_drive_change) on_drive_change();
}

Task<Result<void>> NodeSaver::run_once() {
  const std::uint64_t request = requested_;
  co_await erase_from_removed_drives();
  co_await update_bundle();
  co_await save();
  completed_ = request;
  saved_.notify_all();
  co_return Result<void>{};
}

Task<void> NodeSaver::save_now() {
  if (on_drive_change) on_drive_change();
  if (!config_.is_saved_on_drives) co_return;
  const std::uint64_t request = ++requested_;
  wake();
  const Instant deadline = env_.clock.now() + kSaveWaitMax;
  while (!is_stopping() && completed_ < request && env_.clock.now() < deadline)
    (void)co_await saved_.wait_until(deadline);
}

// The data directory gets the map too: it may be all that is left when no drive is mounted.
std::vector<NodeSaver::Target> NodeSaver::targets() const {
  std::vector<Target> found;
  const std::string data_dir = absolute_path(config_.data_dir);
  bool is_data_dir_on_drive = false;
  for (const shard::DriveInfo& drive : drives_.drives()) {
    const std::string directory = absolute_path(drive.directory);
    is_data_dir_on_drive = is_data_dir_on_drive || is_beneath(data_dir, directory);
    if (drive.state != shard::DriveState::failed)
      found.push_back({drive.id, directory, drives_.access_of(drive.id)});
  }
  if (!is_data_dir_on_drive) found.push_back({DriveId{}, data_dir, nullptr});
  return found;
}

Blocking& NodeSaver::threads_of(const Target& target) const {
  return target.access ? target.access->threads() : env_.blocking;
}

// None unless the home directory has a valid configuration of this node. The saved files then stay
// as they are.
Task<std::optional<StartupFiles>> NodeSaver::load_files() {
  std::optional<StartupFiles> result;
  const std::filesystem::path path{absolute_path(config_.path)};
  if (path.filename() != kHomeConfigFile || is_saved_config(config_.path)) co_return result;
  auto load = [home = path.parent_path().string()] { return load_home_files(home); };
  auto files = co_await run_blocking(env_.blocking, std::move(load));
  if (!files) co_return result;
  const node::ConfigCheck check =
      node::check_config(files->contents.at(kHomeConfigFile), config_.path);
  if (!check.config || check.config->node_id != config_.node_id) co_return result;
  const auto ca = files->contents.find("ca.pem");
  trusts_several_cas_ =
      ca != files->contents.end() && crypto::split_certificates(ca->second).size() > 1;
  // A key that cannot be decrypted must not count as withdrawn.
  StartupFiles plain = decrypted(*files);
  if (plain.contents.size() == files->contents.size()) result = std::move(plain);
  co_return result;
}

// Order of writes on each drive: the files, then the map, whose generation tells how new they are.
Task<void> NodeSaver::save() {
  const std::vector<shard::DriveInfo> drives = drives_.drives();
  const std::vector<Target> all = targets();
  std::map<std::string, StoredLocation> locations;
  for (const Target& target : all) {
    auto load = [id = target.id, directory = target.directory]() -> Result<StoredLocation> {
      PREDA_CHECK(check_still_at(id, directory));
      return StoredLocation{load_drive_map(directory),
                            load_disk_mount_point(resolved_path(directory))};
    };
    auto location = co_await run_blocking(threads_of(target), std::move(load));
    if (location) locations.emplace(target.directory, *std::move(location));
  }
  const std::optional<StartupFiles> files = co_await load_files();
  const shard::DriveMap map = next_drive_map(config_, drives, locations, files);
  SavedKeys keys = files ? keys_to_save(config_, *files, drives.size()) : SavedKeys{};
  keys.bundle_key_id = bundle_.key_id();
  if (bundle_.withholds_keys()) keys.has_any = false;
  for (const Target& target : all) {
    const bool gets_files =
        files && target.id != DriveId{} && !is_beneath(target.directory, files->home);
    // A drive that gets no keys here may still hold a copy of the keyring.
    if (drives.size() > 1 && !is_saved_config(config_.path)) key_holders_.push_back(target);
    // Secrets are deleted only at the start. Later, a missing file may be part of a home directory
    // that is being erased.
    auto store = [id = target.id, directory = target.directory, map, files, gets_files, keys,
                  is_synced = synced_.erase(target.directory) > 0,
                  is_start = completed_ == 0]() -> Result<void> {
      PREDA_CHECK(check_still_at(id, directory));
      if (files && gets_files && is_start) {
        PREDA_CHECK(keep_previous_config(*files, directory));
      }
      if (files && gets_files) {
        PREDA_CHECK(save_files(*files, directory, keys, is_synced));
      } else if (files && id != DriveId{}) {
        (void)save_members(*files, directory);  // the next run retries
      }
      if (files && is_start) {
        PREDA_CHECK(delete_withdrawn_secrets(*files, directory));
      }
      return store_drive_map(map, directory, is_synced);
    };
    const Result<void> stored = co_await run_blocking(threads_of(target), std::move(store));
    if (stored)
      synced_.insert(target.directory);
    else
      telemetry::log_warn("failed to save the node's configuration on a drive",
                          {{"directory", target.directory}, {"error", stored.error().detail}});
  }
}

// A drive that leaves the node must not take the keys or the metadata with it.
Task<void> NodeSaver::erase_from_removed_drives() {
  std::vector<Target> holders;
  holders.swap(key_holders_);
  for (const Target& holder : holders) {
    if (holder.access == nullptr || drives_.access_of(holder.id) != nullptr) continue;
    std::vector<const char*> parts{kSavedDirectory};
    const std::vector<shard::DriveInfo> drives = drives_.drives();
    if (std::ranges::count(drives, holder.id, &shard::DriveInfo::id) == 0 &&
        !is_beneath(absolute_path(config_.data_dir), holder.directory))
      parts.insert(parts.end(), {"/metadata/copy", "/journal"});
    auto erase = [id = holder.id, directory = holder.directory, parts]() -> Result<void> {
      PREDA_CHECK(check_still_at(id, directory));
      (void)erase_saved_keys(directory);  // the removal below reports what is left
      std::error_code error;
      for (const char* const part : parts) {
        std::filesystem::remove_all(directory + part, error);
        if (error) return make_error(ErrorCode::Io, error.message());
      }
      return {};
    };
    // DriveSet no longer watches this drive for calls that hang.
    const Clock::TimerId timer = env_.clock.call_at(
        env_.clock.now() + kSaveWaitMax, [access = holder.access] { access->give_up(); });
    const Result<void> erased = co_await run_blocking(threads_of(holder), std::move(erase));
    env_.clock.cancel(timer);
    if (!erased)
      telemetry::log_warn("failed to delete the node's keys from a removed drive",
                          {{"directory", holder.directory}, {"error", erased.error().detail}});
  }
}

}  // namespace predastore::drives
