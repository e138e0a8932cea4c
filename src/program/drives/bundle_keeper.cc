#include "drives/bundle_keeper.h"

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
#include "telemetry/log.h"

namespace predastore::drives {
namespace {

constexpr std::size_t kSharingDevicesMin = 3;  // any two suffice, and one may fail

struct StoredShares {
  std::uint64_t device = 0;
  crypto::KeyBundle bundle;
};

Result<StoredShares> load_shares(const DriveId& id, const std::string& root) {
  PREDA_CHECK(check_still_at(id, root));
  const bool is_home = id == DriveId{};
  const std::uint64_t disk = identify_disk(root).disk;
  if (disk == 0 || ::access(root.c_str(), W_OK) != 0 ||
      (is_home && ::access((root + "/" + kHomeConfigFile).c_str(), F_OK) != 0))
    return make_error(ErrorCode::Io, "cannot write to " + root);
  return StoredShares{disk, crypto::load_bundle(is_home ? root : root + kSavedDirectory)};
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
    if (const auto stored = load_text(path); !stored || crypto::key_id_of_file(*stored).empty())
      return make_error(ErrorCode::Conflict, path + " is not encrypted");
  }
  return {};
}

// Operators and their scripts read root_key.toml and the keys next to it. While that file is in the
// home directory, the drive grants access anyway.
Result<void> convert_directory(const std::string& directory, const std::string& key_id,
                               const std::vector<std::uint64_t>& devices) {
  const std::string root_key = directory + "/root_key.toml";
  const bool stays_plain =
      !directory.ends_with(kSavedDirectory) && ::access(root_key.c_str(), F_OK) == 0;
  Result<void> result;
  for (const std::string& path : list_key_files(directory)) {
    Result<void> converted = convert_key_file(path, stays_plain ? "" : key_id);
    if (!converted) result = std::move(converted);
  }
  if (!result || key_id.empty()) return result;
  if (!stays_plain) return check_encrypted(directory, {}, devices);
  return make_error(
      ErrorCode::Conflict,
      "move " + root_key + " off the drives; the running node then encrypts the keys next to it");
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
}

std::string BundleKeeper::key_id_for(const std::string& path) const {
  const std::string directory = std::filesystem::path{path}.parent_path();
  const bool is_home = directory == home_ || directory == resolved_home_;
  return directory.ends_with(kSavedDirectory) || (is_home && encrypts_home_) ? key_id_ : "";
}

Task<void> BundleKeeper::update(std::vector<SaveTarget> working, std::size_t drive_count) {
  Layout layout = co_await load_layout(std::move(working), drive_count);
  Result<void> done = co_await store_shares(&layout);
  // Needs no metadata, which may have been on the failed drive.
  const bool lacks_spare_share = config_.startup.bundle_key_id.empty() && !layout.is_complete &&
                                 layout.device_count < kSharingDevicesMin;
  has_plain_keyrings_ =
      !key_id_.empty() && (lacks_spare_share || policy == BundlePolicy::plain_keyrings);
  if (done && key_id_.empty() && policy == BundlePolicy::unknown) co_return;
  if (done) {
    has_run_ = true;
    done = co_await convert_files(&layout);
  } else {
    telemetry::log_warn("failed to store the key shares", {{"error", done.error().detail}});
  }
  exposure_ = done ? layout_problem(layout) : done.error().detail;
  if (!has_plain_keyrings_) co_return;
  if (lacks_spare_share)
    exposure_ = "the keyrings must survive another drive failure";
  else if (config_.startup.bundle_key_id.empty())
    exposure_ = "the node's only drive in a pool must restore the keyrings without the other pools";
  else
    exposure_ = "writes during an outage must be recoverable from one volume";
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
  bool has_home = false;
  for (const SaveTarget& target : working) {
    auto load = [id = target.id, root = target.directory] { return load_shares(id, root); };
    auto stored = co_await run_blocking(threads_of(target), std::move(load));
    if (!stored) continue;
    std::vector<std::uint64_t>& drives = layout.drive_devices;
    ShareHolder holder{target.directory, drives.size(), std::move(stored->bundle)};
    if (target.id == DriveId{}) {
      has_home = true;
      holder.slot =
          static_cast<std::size_t>(std::ranges::find(drives, stored->device) - drives.begin());
      const bool is_on_drive = holder.slot < drives.size();
      // It may be on the absent drive, which must not get a second share.
      if (!is_on_drive && drives.size() < drive_count) continue;
      encrypts_home_ = is_on_drive && is_home_on_data_disk(config_);
    } else {
      holder.directory += kSavedDirectory;
      drives.push_back(stored->device);
    }
    devices.insert(stored->device);
    layout.holders.push_back(std::move(holder));
    layout.targets.push_back(target);
  }
  layout.device_count = devices.size();
  // The loss of the system disk is no reason to decrypt the files on two drives.
  const bool misses_home =
      !has_home && !key_id_.empty() && drive_count > 1 && devices.size() < kSharingDevicesMin;
  layout.is_complete = layout.drive_devices.size() == drive_count && !misses_home;
  co_return layout;
}

Result<ShareGoal> BundleKeeper::choose_goal(const Layout& layout) {
  if (fresh_key_.empty()) {
    PREDA_TRY(fresh_key_, crypto::random_key());
  }
  if (policy == BundlePolicy::unknown && key_id_.empty()) return ShareGoal{};
  if (policy == BundlePolicy::may_downgrade || policy == BundlePolicy::one_drive_suffices)
    return ShareGoal{crypto::Sharing::none, fresh_key_};
  const node::StartupOptions& startup = config_.startup;
  if (const auto derived = crypto::process_bundle_keys().find(startup.bundle_key_id))
    return ShareGoal{crypto::Sharing::peers, *derived, startup.share_index};
  if (!layout.is_complete) return ShareGoal{};
  // Existing shares stay on drives that prove to share disks: `status` then reports the exposure,
  // and promises no disk failure.
  const auto active = active_share(layout.holders, crypto::process_bundle_keys());
  const bool keeps_shares = active && active->sharing == crypto::Sharing::drives &&
                            layout.drive_devices.size() >= kSharingDevicesMin;
  const bool can_share = (keeps_shares || layout.device_count >= kSharingDevicesMin) &&
                         layout.holders.size() <= crypto::kShareIndexMax;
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
  const auto key = keys.find(key_id_);
  if (key && handover_ && std::exchange(handed_over_id_, key_id_) != key_id_) handover_->add(*key);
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
  if (!all || key_id_.empty() || !layout->is_complete) co_return all;
  const std::vector<std::string> configured{config_.key_file,
                                            config_.root_key_file,
                                            config_.s3_tls_key_file,
                                            node::keyring_path_of(config_),
                                            node::vault_options_of(config_).token_file,
                                            config_.data_dir + "/" + node::kSealingFile};
  auto check = [home = home_, configured, devices = layout->drive_devices] {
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
  if (policy == BundlePolicy::unknown) return {};
  if (policy == BundlePolicy::may_downgrade) return "the upgrade is not final yet";
  if (policy == BundlePolicy::one_drive_suffices)
    return "a scheme with one data shard, which writes during an outage can also use, must be "
           "recoverable from one drive";
  return layout.is_complete ? "key shares need three disks or a peer list"
                            : "key shares are created only while all drives work";
}

Blocking& BundleKeeper::threads_of(const SaveTarget& target) const {
  return target.access ? target.access->threads() : threads_;
}

}  // namespace predastore::drives
