#include "drives/drive_edit.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "base/shell_word.h"
#include "drives/drive_sections.h"
#include "drives/mount_points.h"
#include "drives/new_drive.h"
#include "drives/saved_files.h"

namespace predastore::drives {
namespace {

// An edit can change the spelling of a drive, because numbered drives get sections first.
Result<DriveEdit> edit_to(const ConfigFile& file, Result<std::string> text,
                          const node::DriveEntry& drive) {
  if (!text) return text.error();
  PREDA_TRY(ConfigFile after, ConfigFile::parse(*std::move(text), file.config.path));
  DriveEdit edit{file, std::move(after), drive.place};
  for (const node::DriveEntry& entry : edit.after.config.drives) {
    if (absolute_path(entry.directory) == absolute_path(drive.directory)) edit.place = entry.place;
  }
  return edit;
}

// A new file system belongs to root.
Result<void> check_permission(const node::Config& config, const std::string& path,
                              const char* chown = "chown") {
  if (::access(path.c_str(), R_OK | W_OK) == 0 || errno != EACCES) return {};
  return make_error(
      ErrorCode::Conflict,
      fmt::format("node {} cannot use {}: Permission denied. Run `{} {}:{} {}` on "
                  "its machine, and repeat the command",
                  config.node_name, path, chown, ::geteuid(), ::getegid(), shell_word(path)));
}

// The server never creates the directory: a remote caller cannot see on which disk it would be.
Result<void> check_usable(const node::Config& config, const std::string& path) {
  PREDA_CHECK(check_fstab(path));
  PREDA_CHECK(check_permission(config, path));
  if (::access(path.c_str(), R_OK | W_OK) == 0) return check_new_drive(config, path);
  const std::string reason = std::generic_category().message(errno);
  return make_error(ErrorCode::Conflict,
                    fmt::format("node {} cannot use {}: {}. Mount the disk, create the directory, "
                                "and make the server's user its owner",
                                config.node_name, path, reason));
}

// The drive map also has the mount points that /etc/fstab lacks. Failed drives are not read,
// because they can hang. Without a working drive, only the data directory has the map.
Result<void> check_disk_is_mounted(const node::Config& config, const std::string& path,
                                   const admin::api::DriveList& running) {
  MountTable table = MountTable::load();
  if (table.mounted.empty()) return {};
  std::vector<std::string> working;
  for (const node::DriveEntry& drive : node::drives_of(config)) {
    const admin::api::Drive* const in_use = admin::drive_at(running, drive.place);
    if (in_use != nullptr && in_use->state != "failed" && load_drive_identity(drive.directory))
      working.push_back(resolved_path(drive.directory));
  }
  for (const std::string& directory : working.empty() ? std::vector{config.data_dir} : working) {
    if (const std::optional<shard::DriveMap> map = load_drive_map(directory))
      table.expected.insert(map->mount_points.begin(), map->mount_points.end());
  }
  const std::optional<std::string> point = table.unmounted_point(resolved_path(path));
  const auto is_inside = [&point](const std::string& other) { return is_beneath(other, *point); };
  if (!point || std::ranges::any_of(working, is_inside)) return {};
  return make_error(ErrorCode::Conflict,
                    fmt::format("cannot use {}: nothing is mounted at {}. Mount the new disk "
                                "there, and repeat the command",
                                path, *point));
}

// A new disk at the data directory lacks the drive's directory, which the node then creates.
Result<void> check_replacement(const node::Config& config, const std::string& path,
                               const admin::api::DriveList& running) {
  // A write that was running during the unmount can leave files beneath the mount point.
  if (!load_drive_identity(path)) {
    PREDA_CHECK(check_fstab(resolved_path(path)));
    PREDA_CHECK(check_disk_is_mounted(config, path, running));
  }
  // DriveSet decides whether a directory with files is a drive of this node.
  if (!is_unused(path)) return check_permission(config, path);
  const std::string data = resolved_path(config.data_dir);
  const bool is_on_new_data_disk = resolved_path(path).starts_with(data + "/drives/") &&
                                   MountTable::load().mount_point_of(data) == data;
  // The local command may already have created the drive's directory there, as root.
  if (is_on_new_data_disk) {
    PREDA_CHECK(check_permission(config, data, "chown -R"));
  }
  if (!is_on_new_data_disk || ::access(path.c_str(), F_OK) == 0) return check_usable(config, path);
  return ::access(data.c_str(), R_OK | W_OK) == 0 ? Result<void>{} : check_usable(config, data);
}

std::string pool_name_of(const node::DriveEntry& drive, const admin::api::DriveList& running) {
  const admin::api::Drive* const in_use = admin::drive_at(running, drive.place);
  return in_use != nullptr ? in_use->pool.value_or(Pool{}.name())
                           : drive.pool.value_or(Pool{}).name();
}

// If all data disks belong to named pools, a disk without a pool would join the system disk. That
// pool would then take the new buckets.
Result<void> check_default_pool_is_meant(const node::Config& config,
                                         const admin::api::DriveList& running) {
  const std::string data = absolute_path(config.data_dir) + "/";
  std::set<std::string> named;
  for (const node::DriveEntry& drive : node::drives_of(config)) {
    const std::string pool = pool_name_of(drive, running);
    if (pool != Pool{}.name())
      named.insert(pool);
    else if (!absolute_path(drive.directory).starts_with(data))
      return {};
  }
  if (named.empty()) return {};
  return make_error(ErrorCode::InvalidArgument,
                    fmt::format("the data disks of this node are in a pool. Name the new drive's "
                                "pool with --pool {}, or with --pool default",
                                fmt::join(named, ", --pool ")));
}

Result<DriveEdit> plan_addition(const ConfigFile& file, const admin::DriveCall& call,
                                const admin::api::DriveList& running) {
  std::optional<Pool> pool;
  if (call.pool) {
    PREDA_TRY(pool, Pool::parse(*call.pool));
  }
  if (const auto drive = file.find_drive(call.path)) {
    const admin::api::Drive* const in_use = admin::drive_at(running, drive->place);
    const std::string current = pool_name_of(*drive, running);
    if (pool && pool->name() != current)
      return make_error(ErrorCode::Conflict,
                        fmt::format("{0} is in pool {1}. To change its pool, empty it with "
                                    "`predastore drive rm {0}`, and add it again",
                                    call.path, current));
    if (drive->is_leaving)
      return edit_to(file, with_drain(file.text, file.config, drive->directory, false), *drive);
    if (in_use == nullptr) return edit_to(file, file.text, *drive);
    return make_error(ErrorCode::AlreadyExists, call.path + " is a drive of this node already");
  }
  if (!call.path.starts_with('/'))
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("cannot add {}: specify an absolute path", call.path));
  const std::string path = absolute_path(call.path);
  PREDA_CHECK(check_drive_capacity(call.capacity_bytes));
  PREDA_CHECK(check_usable(file.config, path));
  // A replacement of this drive takes its pool from the file if the data directory is lost too.
  const auto earlier = load_drive_identity(path);
  if (!pool && earlier && !earlier->pool.is_default()) pool = earlier->pool;
  if (!pool && !earlier) {
    PREDA_CHECK(check_default_pool_is_meant(file.config, running));
  }
  return edit_to(file, with_drive(file.text, file.config, path, call.capacity_bytes, pool),
                 {path, path});
}

Result<DriveEdit> plan_removal(const ConfigFile& file, const node::DriveEntry& drive,
                               const admin::api::Drive* running) {
  const auto& [text, config] = file;
  const auto stays = [&](const node::DriveEntry& other) {
    return other.place != drive.place && !other.is_leaving;
  };
  if (std::ranges::none_of(node::drives_of(config), stays))
    return make_error(ErrorCode::Conflict, "the node has no other drive that stays. Add one first");
  const bool is_dead = running == nullptr || running->state == "failed";
  if (!is_dead && !(running->leaving && has_drain_ended(*running)))
    return edit_to(file, with_drain(text, config, drive.directory, true), drive);
  if (is_dead || running->live_bytes == 0)
    return edit_to(file, without_drive(text, config, drive.directory), drive);
  PREDA_TRY(DriveEdit edit, edit_to(file, with_drain(text, config, drive.directory, false), drive));
  edit.removal_error =
      fmt::format("{}. Add a drive first; {} stays in use", running->obstacle, drive.place);
  return edit;
}

}  // namespace

Result<ConfigFile> ConfigFile::load(const std::string& path) {
  PREDA_TRY(std::string contents, load_text(path));
  return parse(std::move(contents), path);
}

Result<ConfigFile> ConfigFile::parse(std::string text, const std::string& path) {
  node::ConfigCheck check = node::check_config(text, path);
  if (!check.config) return make_error(ErrorCode::InvalidArgument, check.report(path));
  return ConfigFile{std::move(text), *std::move(check.config)};
}

// Spellings are compared first, because resolving a path on a failed disk can hang.
Result<node::DriveEntry> ConfigFile::find_drive(const std::string& path) const {
  const std::vector<node::DriveEntry> drives = node::drives_of(config);
  for (const node::DriveEntry& drive : drives) {
    if (drive.place == path || drive.place + "/" == path) return drive;
  }
  // Its removal gives a numbered drive another spelling, but a repeated command has the old one.
  const std::string numbered = absolute_path(config.data_dir + "/" + path);
  for (const node::DriveEntry& drive : drives) {
    if (drive.is_leaving && path.starts_with("drives/") &&
        absolute_path(drive.directory) == numbered)
      return drive;
  }
  for (const node::DriveEntry& drive : drives) {
    if (path.starts_with('/') && is_same_place(drive.directory, path)) return drive;
  }
  return make_error(ErrorCode::NotFound, fmt::format("{} has no drive {}", config.path, path));
}

Result<DriveEdit> plan_drive_edit(const ConfigFile& file, const admin::DriveCall& call,
                                  const admin::api::DriveList& running) {
  using admin::DriveVerb;
  if (call.verb == DriveVerb::reload && call.path.empty()) return DriveEdit{file, file};
  const auto is_control = [](unsigned char c) { return c < ' ' && c != '\t'; };
  if (call.path.empty() || std::ranges::any_of(call.path, is_control))
    return make_error(ErrorCode::InvalidArgument,
                      "the drive path is empty or contains a control character");
  if (call.verb == DriveVerb::add) return plan_addition(file, call, running);
  Result<node::DriveEntry> found = file.find_drive(call.path);
  if (!found && call.verb == DriveVerb::replace)
    return make_error(
        ErrorCode::NotFound,
        found.error().detail +
            ". If the drive was removed, add the new disk with `predastore drive add`");
  PREDA_TRY(const node::DriveEntry drive, std::move(found));
  if (call.verb == DriveVerb::remove)
    return plan_removal(file, drive, admin::drive_at(running, drive.place));
  if (call.verb == DriveVerb::replace) {
    PREDA_CHECK(check_replacement(file.config, drive.directory, running));
  }
  return DriveEdit{file, file, drive.place};
}

bool has_drain_ended(const admin::api::Drive& drive) {
  if (drive.state == "rebuilding") return false;  // its usage is not known yet
  if (drive.state == "failed") return true;
  return drive.live_bytes == 0 ? !drive.journal_wait : !drive.obstacle.empty();
}

}  // namespace predastore::drives
