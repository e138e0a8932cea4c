#include "procedures/start/start_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/members/members_file.h"
#include "drives/drive_owner.h"
#include "drives/drive_sections.h"
#include "drives/new_drive.h"
#include "procedures/start/drive_matching.h"
#include "procedures/start/newer_files.h"

namespace predastore::procedures {
namespace {

class StartPlanner {
 public:
  StartPlanner(DriveSurvey& survey, const std::vector<std::string>& named, DirectoryPools pools)
      : survey_(survey), named_(named), pools_(std::move(pools)) {}

  Result<std::optional<StartPlan>> run() {
    PREDA_CHECK(identify_node());
    if (node_ == NodeId{}) return std::optional<StartPlan>{};
    if (plan_.files.contents.empty()) {
      PREDA_CHECK(use_saved_files());
    } else {
      PREDA_CHECK(parse());
      PREDA_TRY(text(), with_newest_drives(survey_, text(), config_));
    }
    PREDA_CHECK(parse());
    PREDA_CHECK(locate_drives());
    PREDA_CHECK(survey_.check(config_));
    if (!plan_.saved_on.empty()) {
      PREDA_CHECK(check_lost_home());
    }
    return std::optional<StartPlan>{std::move(plan_)};
  }

 private:
  std::string& text() { return plan_.files.contents.at(drives::kHomeConfigFile); }

  Result<void> parse() {
    PREDA_TRY(config_, parse_startup_files(plan_.files));
    return {};
  }

  // Whether the directory is a leftover beneath a mount point of another node's missing disk.
  bool is_stray(const std::string& directory, NodeId owner) {
    for (const std::string& other : named_) {
      const std::optional<shard::DriveMap>& map = survey_.at(other).map;
      const std::optional<shard::DriveMap>& any =
          map || !survey_.at(other).home_files ? map : survey_.at(other + "/data/drives/0").map;
      if (!any || any->node == owner) continue;
      for (const std::string& point : any->mount_points) {
        if (drives::is_beneath(directory, point) && !drives::is_beneath(other, point) &&
            !survey_.mounts().mounted.contains(point))
          return true;
      }
    }
    return false;
  }

  Result<void> identify_node() {
    std::string first;
    for (const std::string& directory : named_) {
      const DirectoryContents& found = survey_.at(directory);
      NodeId owner = found.identity ? found.identity->node : NodeId{};
      if (found.home_files) {
        PREDA_TRY(const node::Config config, parse_startup_files(*found.home_files));
        owner = config.node_id;
      }
      if (owner == NodeId{} || is_stray(directory, owner)) continue;
      if (node_ != NodeId{} && owner != node_)
        return drives::different_nodes_error({first, node_}, {directory, owner});
      if (first.empty()) first = directory;
      node_ = owner;
      if (!found.home_files) continue;
      if (!plan_.files.contents.empty())
        return make_error(
            ErrorCode::Conflict,
            fmt::format("{} and {} are copies of one directory. Specify only the current one",
                        plan_.files.home, directory));
      plan_.files = *found.home_files;
    }
    return {};
  }

  Error home_not_named() {
    for (const std::string& directory : named_) {
      const std::string& problem = survey_.at(directory).problem;
      if (!problem.empty()) return make_error(ErrorCode::Io, problem);
    }
    for (const std::string& directory : named_) {
      if (survey_.at(directory).exists) continue;
      return make_error(
          ErrorCode::Conflict,
          fmt::format("{} does not exist, and the node's configuration was not found. Check the "
                      "spelling, and specify the directory that contains predastore.toml",
                      directory));
    }
    const auto drive = std::ranges::find_if(
        named_, [this](const std::string& directory) { return is_own_drive(directory); });
    return make_error(ErrorCode::Conflict,
                      fmt::format("{} is a drive of a node whose configuration was not found. Also "
                                  "specify the directory that contains predastore.toml. If it is "
                                  "lost, run `predastore node adopt DRIVE...` with all drives",
                                  *drive));
  }

  // A saved configuration may name further drives, which may have a newer one.
  Result<void> use_saved_files() {
    for (;;) {
      const DirectoryContents* const newest = survey_.newest_saved_files(node_);
      if (newest == nullptr || !newest->saved_files) return home_not_named();
      if (newest->path == plan_.saved_on) break;
      plan_.saved_on = newest->path;
      plan_.files = *newest->saved_files;
      PREDA_CHECK(parse());
      survey_.read_all(config_);
    }
    const DirectoryContents& home = survey_.at(plan_.files.home);
    if (home.home_files && !is_named(home.path)) return home_not_named();
    return {};
  }

  bool is_named(const std::string& path) const {
    return std::ranges::find(named_, path) != named_.end();
  }

  bool is_own_drive(const std::string& directory) {
    const std::optional<shard::DriveIdentity>& identity = survey_.at(directory).identity;
    return identity && identity->node == node_;
  }

  // A drive whose path is now the home directory has changed places with it, unless it is there.
  bool moves_with_home(const node::DriveEntry& drive) {
    if (drive.directory == plan_.files.home)
      return drive.place != drive.directory || is_own_drive(drive.directory);
    return is_in_home(config_, drive.directory);
  }

  DriveId last_id_of(const node::DriveEntry& drive) const {
    const shard::DriveMap* const map = survey_.newest_map(node_);
    if (map == nullptr || !map->drives.contains(drive.directory)) return {};
    return map->drives.at(drive.directory);
  }

  std::vector<FoundDirectory> candidates(const std::vector<ExpectedDirectory>& expected) {
    std::vector<std::string> paths = named_;
    for (const ExpectedDirectory& one : expected) paths.push_back(one.path);
    std::vector<FoundDirectory> all;
    for (const std::string& path : paths) {
      if (std::ranges::find(all, path, &FoundDirectory::path) != all.end()) continue;
      const DirectoryContents& contents = survey_.at(path);
      FoundDirectory& found = all.emplace_back();
      found.path = path;
      if (contents.identity && contents.identity->node == node_)
        found.id = contents.identity->drive;
      found.is_home = plan_.saved_on.empty() && path == plan_.files.home;
      found.is_named = is_named(path);
      found.exists = contents.exists;
    }
    return all;
  }

  // A directory that is meant for one pool must not replace a missing drive of another.
  Result<void> check_replacement(const std::string& missing, const std::string& path) {
    const std::optional<Pool> wanted = pools_[path];
    const std::vector<node::DriveEntry> all = node::drives_of(config_);
    const auto found = std::ranges::find(all, missing, &node::DriveEntry::directory);
    const Pool pool = (found == all.end() ? all.front() : *found).pool.value_or(Pool{});
    if (!wanted || *wanted == pool) return {};
    return make_error(ErrorCode::Conflict,
                      fmt::format("cannot add {} to pool {} while {} of pool {} is missing. "
                                  "Replace or remove that drive first",
                                  path, wanted->name(), missing, pool.name()));
  }

  Result<void> locate_drives() {
    survey_.read_all(config_);
    std::vector<ExpectedDirectory> expected{{survey_.at(plan_.files.home).path, {}, true}};
    std::vector<std::string> configured{plan_.files.home};
    for (const node::DriveEntry& drive : node::drives_of(config_)) {
      if (moves_with_home(drive)) continue;
      expected.push_back({survey_.at(drive.directory).path, last_id_of(drive), false});
      configured.push_back(drive.directory);
    }
    PREDA_TRY(const DirectoryMatch match, match_directories(expected, candidates(expected)));
    std::map<std::string, std::string> moves;
    for (std::size_t i = 0; i < expected.size(); ++i) {
      const std::string& path = match.paths[i];
      if (path == expected[i].path) continue;
      if (i > 0) moves[configured[i]] = path;
      const bool is_new_path =
          std::ranges::find(expected, path, &ExpectedDirectory::path) == expected.end();
      if (is_new_path && !is_own_drive(path) && survey_.at(path).problem.empty()) {
        PREDA_CHECK(drives::check_new_drive(config_, path));
        PREDA_CHECK(check_replacement(configured[i], path));
      }
    }
    if (!moves.empty()) {
      PREDA_TRY(text(), drives::with_moved_drives(text(), config_, moves));
    }
    plan_.files.home = match.paths.front();
    PREDA_CHECK(parse());
    for (const std::string& directory : match.added) {
      PREDA_CHECK(drives::check_new_drive(config_, directory));
      PREDA_TRY(text(), drives::with_drive(text(), config_, directory, 0, pools_[directory]));
      PREDA_CHECK(parse());
    }
    plan_.new_drives = match.added;
    return {};
  }

  // The configuration of a founder names no other node. Its growth mark records a second voter.
  bool has_other_voters() const {
    if (config_.nodes.size() > 1) return true;
    const auto saved = plan_.files.contents.find(drives::kMembersFile);
    if (saved == plan_.files.contents.end()) return false;
    const auto members = cluster::decode_known_members(as_bytes(saved->second));
    return members && members->cluster == config_.cluster_id && members->nodes.size() > 1 &&
           members->growth.group != 0;
  }

  Result<void> check_lost_home() {
    const std::string& home = plan_.files.home;
    plan_.home_problem = survey_.at(home).problem;
    for (const std::string& point : survey_.absent_mounts(config_)) {
      if (drives::is_beneath(home, point)) plan_.home_problem = "nothing is mounted at " + point;
    }
    if (!plan_.home_problem.empty() && !plan_.new_drives.empty())
      return make_error(
          ErrorCode::Conflict,
          fmt::format("cannot add {} while {} is unusable ({}). Replace that disk first",
                      plan_.new_drives.front(), home, plan_.home_problem));
    // A node that knows no other nodes needs most of its drives to find its newest metadata.
    const std::vector<node::DriveEntry> drives = node::drives_of(config_);
    const std::size_t total = drives.size() - plan_.new_drives.size();
    const auto present = static_cast<std::size_t>(std::ranges::count_if(
        drives, [this](const node::DriveEntry& drive) { return is_own_drive(drive.directory); }));
    if (2 * present > total || has_other_voters()) return {};
    return make_error(
        ErrorCode::Conflict,
        fmt::format("cannot start: {} has no configuration, and only {} of {} drives were found. "
                    "Mount the missing disks. If they are lost, run `predastore recover {}` with "
                    "--allow-missing-drives",
                    home, present, total, fmt::join(named_, " ")));
  }

  DriveSurvey& survey_;
  const std::vector<std::string>& named_;
  DirectoryPools pools_;
  NodeId node_;
  StartPlan plan_;
  node::Config config_;  // of plan_.files
};

}  // namespace

Result<std::optional<StartPlan>> plan_start(DriveSurvey& survey,
                                            const std::vector<std::string>& directories,
                                            const DirectoryPools& pools) {
  return StartPlanner{survey, directories, pools}.run();
}

}  // namespace predastore::procedures
