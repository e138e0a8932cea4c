#include "procedures/start/drive_survey.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <future>
#include <memory>
#include <utility>

#include "crypto/key_files.h"
#include "drives/drive_owner.h"
#include "env/open_path.h"
#include "env/thread_pool.h"

namespace predastore::procedures {
namespace {

constexpr std::chrono::seconds kDirectoryReadTimeout{20};  // a disk may have to spin up

// Changes nothing. A file system that has failed need not show it in its mount flags.
bool rejects_writes(const std::string& path) {
  const Descriptor file{::open(path.c_str(), O_WRONLY | O_CLOEXEC)};
  return file.get() < 0 && errno == EROFS;
}

DirectoryContents read_contents(const std::string& directory) {
  DirectoryContents found;
  found.path = drives::resolved_path(directory);
  std::error_code error;
  for (std::filesystem::directory_iterator entry{directory, error}, end; !error && entry != end;
       entry.increment(error))
    found.names.insert(entry->path().filename().string());
  if (error == std::errc::no_such_file_or_directory) return found;
  found.exists = true;
  if (error) {
    found.problem = fmt::format("cannot read {}: {}", directory, error.message());
    return found;
  }
  found.identity = drives::load_drive_identity(directory);
  found.is_read_only = rejects_writes(directory + (found.identity ? "/drive.id" : "/drives.list"));
  found.map = drives::load_drive_map(directory);
  crypto::load_bundle(directory);
  crypto::load_bundle(directory + drives::kSavedDirectory);
  if (auto saved = drives::load_saved_files(directory)) found.saved_files = *std::move(saved);
  auto home = drives::load_home_files(found.path);
  if (home) {
    found.home_files = *std::move(home);
  } else if (home.error().code != ErrorCode::NotFound) {
    found.problem = home.error().detail;
  }
  return found;
}

DirectoryContents read_contents_in_time(const std::string& directory) {
  auto promise = std::make_shared<std::promise<DirectoryContents>>();
  auto future = promise->get_future();
  std::optional<ThreadPool> pool;
  try {
    pool.emplace(1);
  } catch (const std::system_error&) {
    return read_contents(directory);  // the server reports the thread limit
  }
  pool->run([promise, directory] { promise->set_value(read_contents(directory)); });
  if (future.wait_for(kDirectoryReadTimeout) == std::future_status::ready) return future.get();
  pool->give_up();
  DirectoryContents found;
  found.path = directory;
  found.exists = true;
  found.problem = fmt::format("cannot read {}: timed out", directory);
  return found;
}

bool is_known_drive(const DirectoryContents& found, NodeId node, const shard::DriveMap* map) {
  if (!found.identity || found.identity->node != node) return false;
  return map == nullptr ||
         std::ranges::any_of(map->drives, [id = found.identity->drive](const auto& drive) {
           return drive.second == id;
         });
}

}  // namespace

DriveSurvey::DriveSurvey(drives::MountTable mounts) : mounts_(std::move(mounts)) {}

const DirectoryContents& DriveSurvey::at(const std::string& directory) {
  const auto [entry, is_new] = directories_.try_emplace(drives::absolute_path(directory));
  if (is_new) entry->second = read_contents_in_time(entry->first);
  return entry->second;
}

void DriveSurvey::read_all(const node::Config& config) {
  at(config.data_dir);
  at(std::filesystem::path{drives::absolute_path(config.path)}.parent_path());  // for its key share
  for (const node::DriveEntry& drive : node::drives_of(config)) at(drive.directory);
}

// Not cached: reading a directory may trigger an automount.
drives::MountTable DriveSurvey::mounts() const {
  return mounts_ ? *mounts_ : drives::MountTable::load();
}

const shard::DriveMap* DriveSurvey::newest_map(NodeId node) const {
  const shard::DriveMap* newest = nullptr;
  for (const auto& [directory, found] : directories_) {
    if (!found.map || found.map->node != node) continue;
    if (newest == nullptr || found.map->generation > newest->generation) newest = &*found.map;
  }
  return newest;
}

const DirectoryContents* DriveSurvey::newest_saved_files(NodeId node) const {
  const auto generation = [](const DirectoryContents& of) {
    return of.map ? of.map->generation : 0;
  };
  const DirectoryContents* newest = nullptr;
  for (const auto& [directory, found] : directories_) {
    if (!found.saved_files) continue;
    const auto config = parse_startup_files(*found.saved_files);
    if (!config || config->node_id != node) continue;
    if (newest == nullptr || generation(found) > generation(*newest)) newest = &found;
  }
  return newest;
}

Pool DriveSurvey::pool_of(const node::DriveEntry& drive, NodeId node) {
  if (const auto& identity = at(drive.directory).identity) return identity->pool;
  const shard::DriveMap* const map = newest_map(node);
  const std::string directory = drives::absolute_path(drive.directory);
  if (map != nullptr && map->drives.contains(directory))
    return map->pool_of(map->drives.at(directory));
  return drive.pool.value_or(Pool{});
}

// A directory that has the node's own data is used wherever it is mounted.
std::vector<std::string> DriveSurvey::absent_mounts(const node::Config& config) {
  read_all(config);
  const shard::DriveMap* const map = newest_map(config.node_id);
  std::vector<std::string> present;
  std::vector<std::string> missing;
  for (const node::DriveEntry& drive : node::drives_of(config)) {
    const DirectoryContents& found = at(drive.directory);
    (is_known_drive(found, config.node_id, map) ? present : missing).push_back(found.path);
  }
  const DirectoryContents& data = at(config.data_dir);
  const bool has_data = data.map ? data.map->node == config.node_id
                                 : map == nullptr && data.names.contains("drives.list");
  (has_data ? present : missing).push_back(data.path);

  drives::MountTable table = mounts();
  if (table.mounted.empty()) return {};
  if (map != nullptr) table.expected.insert(map->mount_points.begin(), map->mount_points.end());
  std::vector<std::string> absent;
  for (const std::string& point : table.expected) {
    const auto is_inside = [&point](const std::string& path) {
      return drives::is_beneath(path, point);
    };
    if (!table.mounted.contains(point) && std::ranges::any_of(missing, is_inside) &&
        std::ranges::none_of(present, is_inside))
      absent.push_back(point);
  }
  return absent;
}

Result<void> DriveSurvey::check(const node::Config& config) {
  const std::vector<std::string> absent = absent_mounts(config);
  std::vector<shard::DriveIdentity> identities;
  bool is_any_mounted = false;
  for (const node::DriveEntry& drive : node::drives_of(config)) {
    const DirectoryContents& found = at(drive.directory);
    const auto covers = [&found](const std::string& point) {
      return drives::is_beneath(found.path, point);
    };
    if (std::ranges::any_of(absent, covers)) continue;
    is_any_mounted = true;
    if (!found.identity) continue;
    if (found.identity->cluster == config.cluster_id && found.identity->node != config.node_id)
      return drives::foreign_disk_error(config, {found.path, found.identity->node});
    identities.push_back(*found.identity);
    identities.back().place = drive.place;
  }
  if (!is_any_mounted)
    return make_error(
        ErrorCode::Conflict,
        fmt::format("cannot use any drive: nothing is mounted at {}. Mount the disks first",
                    fmt::join(absent, ", ")));
  const auto owned = shard::check_drive_owners(config.cluster_id, config.node_id, identities);
  if (!owned) return make_error(ErrorCode::Conflict, owned.error().detail);
  const DirectoryContents& data = at(config.data_dir);
  const auto hides_data = [&data](const std::string& point) {
    return drives::is_beneath(data.path, point);
  };
  if (data.names.contains("drives.list") && std::ranges::none_of(absent, hides_data)) {
    const auto text = load_text(data.path + "/drives.list");
    const auto list = shard::decode_drive_list(text ? *text : "");
    if (list && list->cluster == config.cluster_id && list->node != config.node_id)
      return drives::foreign_disk_error(config, {data.path, list->node});
  }
  return check_roles(config);
}

// The disk with the data directory has its drive in a subdirectory. If it changes places with
// another disk, both paths would look like new drives.
Result<void> DriveSurvey::check_roles(const node::Config& config) {
  const DirectoryContents& data = at(config.data_dir);
  const auto exchanged = [](const std::string& path, const char* holds) {
    return make_error(
        ErrorCode::Conflict,
        fmt::format("cannot use {}: it contains {}. Mount the disks at their previous paths, or "
                    "correct storage.data_dir and the [[drive]] paths",
                    path, holds));
  };
  if (data.identity) return exchanged(data.path, "a drive instead of the data directory");
  for (const node::DriveEntry& drive : node::drives_of(config)) {
    const DirectoryContents& found = at(drive.directory);
    if (found.names.contains("drive.id")) continue;
    const auto has_nested_drive = [&](const std::string& name, const char* rest) {
      return found.names.contains(name) && at(found.path + "/" + name + rest).identity.has_value();
    };
    if (has_nested_drive("drives", "/0") || has_nested_drive("data", "/drives/0"))
      return exchanged(found.path, "a data directory instead of a drive");
  }
  return {};
}

Result<node::Config> parse_startup_files(const drives::StartupFiles& files) {
  const std::string path = files.home + "/" + drives::kHomeConfigFile;
  node::ConfigCheck check = node::check_config(files.contents.at(drives::kHomeConfigFile), path);
  if (!check.config) return make_error(ErrorCode::InvalidArgument, check.report(path));
  return *std::move(check.config);
}

}  // namespace predastore::procedures
