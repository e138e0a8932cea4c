#include "procedures/start/start_checks.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/members/members_file.h"
#include "drives/copies/metadata_copies.h"
#include "drives/new_drive.h"
#include "drives/unmounted_drive.h"
#include "env/host.h"
#include "env/open_path.h"
#include "env/run_task.h"
#include "model/rs_scheme.h"

namespace predastore::procedures {
namespace {

// The node checks this again with its replica.
bool is_only_member(const node::Config& config) {
  if (const auto text = node::load_text(config.path + ".members")) {
    const auto members = cluster::decode_known_members(as_bytes(*text));
    if (members && members->cluster == config.cluster_id) return members->nodes.size() == 1;
  }
  return config.nodes.size() == 1;
}

// A start creates the space reserve before the drive's identity, and may have failed in between.
bool may_precede_drive(const std::string& name) {
  return name == "reserve" || drives::is_ignored_entry(name);
}

}  // namespace

// A running server holds a lock on each of its drives.
Result<void> check_not_running(DriveSurvey& survey, const node::Config& config) {
  for (const node::DriveEntry& drive : node::drives_of(config)) {
    if (!survey.at(drive.directory).identity) continue;
    const Descriptor opened{::open(drive.directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (opened.get() >= 0 && ::flock(opened.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
      return make_error(ErrorCode::Conflict,
                        fmt::format("drive {}: another process uses it. Stop that server first",
                                    drive.directory));
  }
  return {};
}

Result<void> check_drive_paths(DriveSurvey& survey, const node::Config& config) {
  survey.read_all(config);
  const shard::DriveMap* const map = survey.newest_map(config.node_id);
  if (map == nullptr) return {};
  std::map<std::string, DriveId> omitted = map->drives;
  std::vector<const DirectoryContents*> blank;  // at paths that the node has not used yet
  for (const node::DriveEntry& drive : config.drives) {
    const std::string path = drives::absolute_path(drive.directory);
    const DirectoryContents& found = survey.at(path);
    std::erase_if(omitted, [&](const auto& known) {
      return known.first == path || (found.identity && found.identity->drive == known.second);
    });
    if (!found.identity && !map->drives.contains(path)) blank.push_back(&found);
  }
  if (blank.empty() || omitted.empty()) return {};
  for (const DirectoryContents* const found : blank) {
    if (!found->problem.empty()) return make_error(ErrorCode::Conflict, found->problem);
  }
  for (const auto& [path, id] : omitted) {
    const auto& identity = survey.at(path).identity;
    if (!identity || identity->drive != id) continue;
    return make_error(
        ErrorCode::Conflict,
        fmt::format("the drive at {} is intact, but the configuration omits it and names {}, which "
                    "holds no drive. Correct the [[drive]] path. To exchange the disks, start the "
                    "node with the old path, and run `predastore drive add` and `predastore drive "
                    "rm`",
                    path, blank.front()->path));
  }
  const std::string& data = survey.at(config.data_dir).path;
  for (const DirectoryContents* const found : blank) {
    // The disk of the data directory may have been replaced at another path, with its drive.
    if (found->exists ? std::ranges::all_of(found->names, may_precede_drive)
                      : drives::is_beneath(found->path, data))
      continue;
    return make_error(
        ErrorCode::Conflict,
        fmt::format("{} {}, and the drive that was at {} was not found. Mount its disk, or correct "
                    "the [[drive]] path. To replace that drive, name an existing empty directory",
                    found->path, found->exists ? "contains other files" : "does not exist",
                    omitted.begin()->first));
  }
  return {};
}

Result<void> check_has_metadata(DriveSurvey& survey, node::Config config) {
  config.absent_mounts = survey.absent_mounts(config);
  ProductionHost host{1};
  // Without a directory, no space reserve is created.
  drives::MakeDrive make_drive = [&host](const std::string& /*directory*/) {
    return host.make_drive({});
  };
  make_drive = drives::guard_mounts(config, std::move(make_drive));
  Result<void> found = run_until_done(
      host.loop, drives::check_metadata_exists(host.environment(), config, std::move(make_drive)));
  if (found) return found;
  return make_error(
      found.error().code,
      fmt::format("{}. {} was not updated: correct its paths before you run a `meta` command",
                  found.error().detail, config.path));
}

std::string find_read_only_reason(DriveSurvey& survey, const node::Config& config) {
  std::vector<node::DriveEntry> all = node::drives_of(config);
  // The drives of another pool fail alone, if the first pool can hold the metadata's quorum.
  const auto is_in_other_pool =
      [&, first = survey.pool_of(all.front(), config.node_id)](const node::DriveEntry& drive) {
        return survey.pool_of(drive, config.node_id) != first;
      };
  if (std::cmp_greater_equal(std::ssize(all) - std::ranges::count_if(all, is_in_other_pool),
                             raft::kCopyDrivesMin))
    std::erase_if(all, is_in_other_pool);
  std::vector<std::string> read_only;
  std::size_t writable = 0;
  for (const node::DriveEntry& drive : all) {
    const DirectoryContents& found = survey.at(drive.directory);
    if (found.is_read_only)
      read_only.push_back(found.path);
    else if (found.identity)
      ++writable;
  }
  const RsConfig rs = config.is_rs_automatic ? automatic_rs(all.size()) : config.rs;
  const bool has_shards = read_only.size() <= rs.parity_shards && writable >= rs.data_shards;
  const bool has_copies = config.metadata.copies != 1 && node::copies_for(rs, all.size()) > 1;
  const DirectoryContents& data = survey.at(config.data_dir);
  const bool has_metadata = has_copies ? writable > all.size() / 2 : !data.is_read_only;
  if (data.is_read_only) read_only.push_back(data.path);
  if (read_only.empty() || (has_shards && has_metadata) || !is_only_member(config)) return {};
  return fmt::format(
      "node {} serves only reads, because it started with a read-only file system at {}",
      config.node_name, fmt::join(read_only, ", "));
}

}  // namespace predastore::procedures
