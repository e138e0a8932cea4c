#include "procedures/pool_options.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "drives/mount_points.h"
#include "drives/new_drive.h"
#include "drives/saved_files.h"
#include "procedures/ranges.h"
#include "shard/drives/drive_identity.h"

namespace predastore::procedures {
namespace {

Result<void> add_pool_item(PoolOptions& options, const std::string& item) {
  const auto invalid = [](const std::string& why) {
    return make_error(ErrorCode::InvalidArgument, why);
  };
  const std::size_t equals = item.find('=');
  if (item.find('/') < equals)
    return invalid("a directory needs the name of its pool. Use NAME=DIR for each directory");
  PREDA_TRY(const Pool pool, Pool::parse(item.substr(0, equals)));
  if (equals == std::string::npos) {
    if (options.of_others) return invalid("only one pool can omit its directories. Use NAME=DIR");
    options.of_others = pool;
    return {};
  }
  const std::string pattern = item.substr(equals + 1);
  // A shell does not expand the tilde here.
  if (pattern.empty() || pattern.starts_with('~') ||
      std::ranges::any_of(pattern, [](unsigned char c) { return c < ' '; }))
    return invalid(fmt::format("invalid directory for pool {0}. Use {0}=/PATH", pool.name()));
  PREDA_TRY(const auto names, expand_ranges(pattern, shard::kDrivesMax));
  for (const std::string& name : names) {
    const std::string path = drives::absolute_path(name);
    if (std::ranges::count(options.drives, path, &node::DriveEntry::directory) > 0)
      return invalid(path + " is specified twice");
    options.drives.push_back({.directory = path, .place = path, .pool = pool});
  }
  if (options.drives.size() > shard::kDrivesMax)
    return invalid(fmt::format("a node can have at most {} drives", shard::kDrivesMax));
  return {};
}

node::Config config_with_pools(const PoolOptions& options, const std::string& home) {
  node::Config config;
  config.data_dir = home;
  config.drives = options.drives;
  return config;
}

}  // namespace

Result<PoolOptions> PoolOptions::parse(const std::vector<std::string>& items) {
  PoolOptions options;
  for (const std::string& item : items) {
    PREDA_CHECK(add_pool_item(options, item));
  }
  return options;
}

std::optional<Pool> PoolOptions::pool_of(const std::string& directory) const {
  const auto found =
      std::ranges::find(drives, drives::absolute_path(directory), &node::DriveEntry::directory);
  return found == drives.end() ? of_others : found->pool;
}

std::vector<node::DriveEntry> PoolOptions::sections(const std::string& data_dir) const {
  std::vector<node::DriveEntry> all = drives;
  const node::DriveEntry first{.directory = data_dir + "/drives/0", .place = {}, .pool = of_others};
  if (of_others || !all.empty()) all.insert(all.begin(), first);
  return all;
}

Result<void> check_writable(const std::string& directory) {
  std::filesystem::path existing{directory};
  std::error_code error;
  while (!std::filesystem::exists(existing, error) && existing.has_relative_path())
    existing = existing.parent_path();
  if (::access(existing.c_str(), W_OK | X_OK) == 0) return {};
  const std::string reason = std::generic_category().message(errno);
  return make_error(
      ErrorCode::Io,
      fmt::format("cannot write to {}: {}. Use a directory that is writable for uid {}", directory,
                  reason, ::getuid()));
}

Result<void> check_pool_drives(const PoolOptions& options, const std::string& home) {
  for (const node::DriveEntry& drive : options.drives) {
    if (drives::is_beneath(drive.directory, home) || drives::is_beneath(home, drive.directory))
      return make_error(ErrorCode::InvalidArgument,
                        fmt::format("{} and {} overlap. Use a separate directory for each drive",
                                    home, drive.directory));
    if (!drives::is_unused(drive.directory))
      return make_error(ErrorCode::AlreadyExists,
                        drive.directory + " is not empty. Use an empty or new directory");
    PREDA_CHECK(drives::check_new_drive(config_with_pools(options, home), drive.directory));
    PREDA_CHECK(check_writable(drive.directory));
  }
  return {};
}

Result<std::string> prepare_pool_drives(const PoolOptions& options, const std::string& home) {
  std::string warnings;
  for (const node::DriveEntry& drive : options.drives) {
    std::error_code error;
    const bool existed = std::filesystem::exists(drive.directory, error);
    PREDA_CHECK(drives::prepare_drive(config_with_pools(options, home), drive.directory));
    if (!existed) warnings += drives::created_drive_warning(drive.directory) + "\n";
  }
  return warnings;
}

}  // namespace predastore::procedures
