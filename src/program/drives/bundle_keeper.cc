#include "drives/bundle_keeper.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "crypto/key_wrap.h"
#include "drives/saved_files.h"
#include "env/disk_identity.h"
#include "env/no_atime.h"
#include "env/text_file.h"
#include "kms/keyring_file.h"
#include "telemetry/log.h"

namespace predastore::drives {
namespace {

constexpr std::size_t kSharingDevicesMin = 3;  // any two suffice, and one may fail

struct StoredShares {
  std::uint64_t device = 0;
  std::uint64_t file_system = 0;
  crypto::KeyBundle bundle;
  crypto::DriveKeyFile drive_key;
};

Result<StoredShares> load_shares(const DriveId& id, const std::string& root) {
  PREDA_CHECK(check_still_at(id, root));
  const bool is_home = id == DriveId{};
  struct stat status{};
  if (::stat(root.c_str(), &status) != 0 || ::access(root.c_str(), W_OK) != 0 ||
      (is_home && ::access((root + "/" + kHomeConfigFile).c_str(), F_OK) != 0))
    return make_error(ErrorCode::Io, "cannot write to " + root);
  const std::string directory = is_home ? root : root + kSavedDirectory;
  return StoredShares{identify_disk(root).disk, status.st_dev, crypto::load_bundle(directory),
                      crypto::load_drive_key(directory)};
}

std::vector<std::string> list_key_files(const std::string& directory) {
  std::vector<std::string> paths;
  std::error_code error;
  for (const std::string& name : list_without_atime(directory, error)) {
    if (is_key_file(name)) paths.push_back(std::filesystem::path{directory} / name);
  }
  return paths;
}

// Also checks the key files and keyrings of the directory.
Result<void> check_encrypted(const std::string& directory, std::vector<std::string> paths,
                             const std::vector<std::uint64_t>& devices) {
  std::ranges::move(list_key_files(directory), std::back_inserter(paths));
  for (const char* const name : {node::kKeyringFile, node::kSealingFile})
    paths.push_back(directory + "/" + name);
  for (const std::string& path : paths) {
    if (::access(path.c_str(), F_OK) != 0) continue;
    const std::uint64_t disk = identify_disk(path).disk;
    if (disk != 0 && std::ranges::count(devices, disk) == 0) continue;
    const auto stored = load_text(path);
    const auto keyring = kms::decode_keyring(stored ? *stored : "");
    if (keyring && keyring->entries.empty()) continue;
    if (!stored || crypto::key_id_of_file(*stored).empty())
      return make_error(ErrorCode::Conflict, path + " is not encrypted");
  }
  return {};
}

// Operators and their scripts read root_key.toml and the keys next to it. While that file is in the
// home directory, the drive grants access anyway.
bool has_root_key(const std::string& directory) {
  return !directory.ends_with(kSavedDirectory) &&
         ::access((directory + "/root_key.toml").c_str(), F_OK) == 0;
}

Result<void> convert_directory(const std::string& directory, const std::string& key_id,
                               const std::vector<std::uint64_t>& devices) {
  const bool stays_plain = has_root_key(directory);
  Result<void> result;
  for (const std::string& path : list_key_files(directory)) {
    Result<void> converted = convert_key_file(path, stays_plain ? "" : key_id);
    if (!converted) result = std::move(converted);
  }
  if (!result || key_id.empty() || stays_plain) return result;
  return check_encrypted(directory, {}, devices);
}

}  // namespace

// Before the first update, the shares are known from the survey of the drives at startup.
BundleKeeper::BundleKeeper(Blocking& threads, const node::Config& config)
    : threads_(threads), config_(config) {
  if (!config.is_saved_on_drives) return;
  home_ = std::filesystem::path{absolute_path(config.path)}.parent_path();
  resolved_home_ = resolved_path(home_);
  key_id_ = crypto::process_bundle_keys().active_id();
  encrypts_home_ = is_home_on_data_disk(config);
  const crypto::DriveKeyFile file = crypto::load_drive_key(home_);
  has_drive_key_ = crypto::process_bundle_keys().find(file.key_id).has_value();
  if (!has_drive_key_) return;
  key_id_ = file.key_id;
  // An adoption adds `plain` to a locked file, and the next start may have no variable.
  if (!file.plain.empty() || !config.startup.bundle_key_id.empty()) return;
  const bool was_peer = !is_saved_config(config.path);
  is_home_locked_ = locks_home = file.locks_home.has_value() || was_peer;
}

// Only a node that gets its secret from a variable has a key that its home directory lacks.
bool BundleKeeper::encrypts_home() const {
  return has_drive_key_ ? is_home_locked_ || !config_.startup.bundle_key_id.empty()
                        : encrypts_home_;
}

bool BundleKeeper::withholds_keys() const {
  return key_id_.empty() &&
         (uses_secret() || (has_seen_drive_key_ && policy == BundlePolicy::unknown));
}

bool BundleKeeper::is_protected_by(const std::string& public_key) const {
  return std::ranges::count(protecting_keys_, public_key) > 0;
}

std::string BundleKeeper::key_id_for(const std::string& path) const {
  const std::string directory = std::filesystem::path{path}.parent_path();
  const bool is_home = directory == home_ || directory == resolved_home_;
  return directory.ends_with(kSavedDirectory) || (is_home && encrypts_home()) ? key_id_ : "";
}

Task<void> BundleKeeper::update(std::vector<SaveTarget> working, std::size_t drive_count) {
  const bool had_secret = uses_secret();  // a change during the update causes another one
  Layout layout = co_await load_layout(std::move(working), drive_count);
  if (had_secret != uses_secret()) co_return;
  if (!had_secret) {
    co_await update_shares(&layout);
    co_return;
  }
  const Result<void> done = co_await update_drive_key(&layout);
  exposure_ = done ? std::string{} : done.error().detail;
}

// Order of writes: drive.key in each directory, the key files, and the removal of the shares.
Task<Result<void>> BundleKeeper::update_drive_key(const Layout* layout) {
  DriveKeyGoal goal{public_keys, config_.startup.bundle_key_id, layout->is_complete, locks_home};
  // A peer that has missed a replacement reaches the metadata only with its next secret.
  if (public_keys.empty() && !goal.derived_id.empty() && goal.derived_id != key_id_)
    goal.public_keys.push_back(config_.startup.recovery_public_key);
  PREDA_CO_TRY(const auto files,
               plan_drive_key(layout->drive_keys, goal, crypto::process_bundle_keys()));
  if (files.empty()) co_return Result<void>{};
  const crypto::DriveKeyFile& file = files.front();
  // Otherwise the next start would need the secret.
  if (file.key_id != key_id_ && !layout->home_device && !is_saved_config(config_.path))
    co_return make_error(ErrorCode::Io, "to encrypt them, the server must be able to write in " +
                                            home_ + ", and have predastore.toml there");
  Result<void> stored = co_await store_drive_keys(layout, files);
  has_run_ = stored.has_value();
  if (!stored) co_return stored;
  key_id_ = file.key_id;
  has_drive_key_ = true;
  is_home_locked_ = goal.locks_home;
  has_plain_keyrings_ = false;
  for (const std::string& id : file.all_ids) hand_over(id);
  PREDA_CO_CHECK(co_await convert_files(layout));
  for (std::size_t i = 0; i < files.size(); ++i) {
    auto erase = [directory = layout->holders[i].directory] { return erase_shares(directory); };
    PREDA_CO_CHECK(co_await run_blocking(threads_of(layout->targets[i]), std::move(erase)));
  }
  protecting_keys_ = file.public_keys;
  if (file.awaits_drives)
    co_return make_error(ErrorCode::Io,
                         "a drive has been absent since the recovery secret was confirmed");
  co_return co_await check_configured_files(layout);
}

// The home directory is the last holder, and is written first.
Task<Result<void>> BundleKeeper::store_drive_keys(const Layout* layout,
                                                  std::vector<crypto::DriveKeyFile> files) {
  if (!handover_) handover_.emplace();
  Result<void> all;
  for (std::size_t i = files.size(); i-- > 0;) {
    crypto::DriveKeyFile& file = files[i];
    file.home = home_;
    file.server_path = handover_->path();
    const std::string& directory = layout->holders[i].directory;
    const DriveKeyHolder& old = layout->drive_keys[i];
    if (file == old.file && synced_directories_.contains(directory)) continue;
    synced_directories_.erase(directory);
    const SaveTarget& target = layout->targets[i];
    auto store = [id = target.id, root = target.directory, directory, file]() -> Result<void> {
      PREDA_CHECK(check_still_at(id, root));
      return store_drive_key(file, directory);
    };
    Result<void> stored = co_await run_blocking(threads_of(target), std::move(store));
    if (stored) {
      synced_directories_.insert(directory);
      continue;
    }
    all = std::move(stored);
    if (old.is_home && file.key_id != key_id_) break;
  }
  co_return all;
}

void BundleKeeper::hand_over(const std::string& id) {
  const auto key = crypto::process_bundle_keys().find(id);
  if (key && handover_ && handed_over_ids_.insert(id).second) handover_->add(*key);
}

Task<void> BundleKeeper::update_shares(Layout* layout) {
  Result<void> done = co_await store_shares(layout);
  // Needs no metadata, which may have been on the failed drive.
  has_plain_keyrings_ = !key_id_.empty() && config_.startup.bundle_key_id.empty() &&
                        !layout->is_complete && layout->device_count < kSharingDevicesMin;
  if (done && key_id_.empty() && policy == BundlePolicy::unknown) co_return;
  if (done) {
    has_run_ = true;
    done = co_await convert_files(layout);
    if (done) done = co_await check_configured_files(layout);
  } else {
    telemetry::log_warn("failed to store the key shares", {{"error", done.error().detail}});
  }
  exposure_ = done ? layout_problem(*layout) : done.error().detail;
  if (has_plain_keyrings_) exposure_ = "the keyrings must survive another drive failure";
}

Task<BundleKeeper::Layout> BundleKeeper::load_layout(std::vector<SaveTarget> working,
                                                     std::size_t drive_count) {
  std::erase_if(working, [](const SaveTarget& target) { return target.id == DriveId{}; });
  // Nodes whose configuration has another name may share the directory.
  const bool owns_home = absolute_path(config_.path) == home_ + "/" + kHomeConfigFile;
  if (owns_home && !is_saved_config(config_.path)) working.push_back({DriveId{}, home_, nullptr});
  if (!owns_home) encrypts_home_ = false;
  Layout layout;
  std::set<std::uint64_t> devices;
  std::vector<std::uint64_t> drives;  // their file systems
  for (const SaveTarget& target : working) {
    auto load = [id = target.id, root = target.directory] { return load_shares(id, root); };
    auto stored = co_await run_blocking(threads_of(target), std::move(load));
    if (!stored) continue;
    ShareHolder holder{target.directory, drives.size(), std::move(stored->bundle)};
    if (target.id == DriveId{}) {
      layout.home_device = stored->device;
      holder.slot =
          static_cast<std::size_t>(std::ranges::find(drives, stored->file_system) - drives.begin());
      const bool is_on_drive = holder.slot < drives.size();
      // It may be on the absent drive, which must not get a second share.
      if (!is_on_drive && drives.size() < drive_count && !uses_secret()) continue;
      encrypts_home_ = is_on_drive && is_home_on_data_disk(config_);
    } else {
      holder.directory += kSavedDirectory;
      drives.push_back(stored->file_system);
      layout.drive_devices.push_back(stored->device);
    }
    devices.insert(stored->file_system);
    has_seen_drive_key_ |= !stored->drive_key.key_id.empty();
    layout.drive_keys.push_back({stored->drive_key, holder.bundle, target.id == DriveId{}});
    layout.holders.push_back(std::move(holder));
    layout.targets.push_back(target);
  }
  layout.device_count = devices.size();
  // The loss of the system disk is no reason to decrypt the files on two drives.
  const bool misses_home = !uses_secret() && !layout.home_device && !key_id_.empty() &&
                           drive_count > 1 && devices.size() < kSharingDevicesMin;
  layout.is_complete = layout.drive_devices.size() == drive_count && !misses_home;
  co_return layout;
}

Result<ShareGoal> BundleKeeper::choose_goal(const Layout& layout) {
  if (fresh_key_.empty()) {
    PREDA_TRY(fresh_key_, crypto::random_key());
  }
  if (policy == BundlePolicy::unknown && key_id_.empty()) return ShareGoal{};
  if (policy != BundlePolicy::unknown && policy != BundlePolicy::encrypt)
    return ShareGoal{crypto::Sharing::none, fresh_key_};
  const node::StartupOptions& startup = config_.startup;
  if (const auto derived = crypto::process_bundle_keys().find(startup.bundle_key_id))
    return ShareGoal{crypto::Sharing::peers, *derived, startup.share_index};
  if (!layout.is_complete) return ShareGoal{};
  const bool can_share =
      layout.device_count >= kSharingDevicesMin && layout.holders.size() <= crypto::kShareIndexMax;
  return ShareGoal{can_share ? crypto::Sharing::drives : crypto::Sharing::none, fresh_key_};
}

Task<Result<void>> BundleKeeper::store_shares(Layout* layout) {
  crypto::BundleKeys& keys = crypto::process_bundle_keys();
  PREDA_CO_TRY(const ShareGoal goal, choose_goal(*layout));
  PREDA_CO_TRY(ShareSteps steps, plan_shares(layout->holders, goal, keys));
  if (steps.empty() && !goal.sharing) co_return Result<void>{};
  if (!steps.empty() && !handover_) handover_.emplace();
  for (std::vector<crypto::KeyBundle>& step : steps) {
    Result<void> all;
    for (std::size_t i = 0; i < step.size(); ++i) {
      crypto::KeyBundle& bundle = step[i];
      if (handover_) bundle.server_path = handover_->path();
      if (layout->is_complete) bundle.directories.clear();
      for (const ShareHolder& other : layout->holders) {
        if (std::ranges::count(bundle.directories, other.directory) == 0)
          bundle.directories.push_back(other.directory);
      }
      ShareHolder& holder = layout->holders[i];
      if (bundle == holder.bundle && steps.size() == 1) continue;
      const SaveTarget& target = layout->targets[i];
      auto store = [id = target.id, root = target.directory, directory = holder.directory,
                    bundle]() -> Result<void> {
        PREDA_CHECK(check_still_at(id, root));
        return store_bundle(bundle, directory);
      };
      const Result<void> stored = co_await run_blocking(threads_of(target), std::move(store));
      if (!stored) all = stored;
      holder.bundle = bundle;
      keys.add(bundle);
    }
    // A key that was stored in plaintext, or that may become active, is not used again.
    if (all || goal.sharing == crypto::Sharing::none) fresh_key_ = {};
    PREDA_CO_CHECK(all);
  }
  const auto active = active_share(layout->holders, keys);
  key_id_ = active && active->sharing != crypto::Sharing::none ? active->key_id : "";
  hand_over(key_id_);
  co_return Result<void>{};
}

Task<Result<void>> BundleKeeper::convert_files(const Layout* layout) {
  Result<void> all;
  for (std::size_t i = 0; i < layout->holders.size(); ++i) {
    const std::string& directory = layout->holders[i].directory;
    auto convert = [directory, id = key_id_for(directory + "/"), devices = layout->drive_devices] {
      return convert_directory(directory, id, devices);
    };
    auto converted = co_await run_blocking(threads_of(layout->targets[i]), std::move(convert));
    if (!converted) all = std::move(converted);
  }
  co_return all;
}

Task<Result<void>> BundleKeeper::check_configured_files(const Layout* layout) {
  if (has_encrypted_home() && layout->home_device) {
    auto check_root_key = [home = home_]() -> Result<void> {
      if (!has_root_key(home)) return {};
      return make_error(ErrorCode::Conflict,
                        "move " + home +
                            "/root_key.toml off the drives; the running node then encrypts the "
                            "keys next to it");
    };
    PREDA_CO_CHECK(co_await run_blocking(threads_, std::move(check_root_key)));
  }
  if (key_id_.empty() || !layout->is_complete) co_return Result<void>{};
  std::vector<std::uint64_t> devices = layout->drive_devices;
  if (has_drive_key_ && !encrypts_home()) std::erase(devices, layout->home_device.value_or(0));
  const std::vector<std::string> configured{config_.key_file,
                                            config_.root_key_file,
                                            config_.s3_tls_key_file,
                                            node::keyring_path_of(config_),
                                            node::vault_options_of(config_).token_file,
                                            config_.data_dir + "/" + node::kSealingFile};
  auto check = [home = home_, configured, devices] {
    return check_encrypted(home, configured, devices);
  };
  co_return co_await run_blocking(threads_, std::move(check));
}

std::string BundleKeeper::layout_problem(const Layout& layout) const {
  const bool has_secret = !config_.startup.bundle_key_id.empty();
  if (!key_id_.empty()) {
    const std::set<std::uint64_t> devices(layout.drive_devices.begin(), layout.drive_devices.end());
    const bool is_safe = has_secret || devices.size() == layout.drive_devices.size();
    return is_safe ? "" : "one disk has the key shares of two drives";
  }
  if (policy == BundlePolicy::unknown || policy == BundlePolicy::awaits_secret) return {};
  if (policy == BundlePolicy::one_drive_suffices)
    return "each drive needs the complete keys while a mirrored scheme, such as 1+1, is "
           "configured or in use. Writes during an outage can use such a scheme";
  return layout.is_complete ? "key shares need three file systems or a peer list"
                            : "key shares are created only while all drives work";
}

Blocking& BundleKeeper::threads_of(const SaveTarget& target) const {
  return target.access ? target.access->threads() : threads_;
}

}  // namespace predastore::drives
