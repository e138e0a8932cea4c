#include "procedures/recovery/adopt_drives.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "drives/copies/metadata_copies.h"
#include "drives/drive_edit.h"
#include "drives/drive_owner.h"
#include "drives/drive_sections.h"
#include "drives/new_drive.h"
#include "env/host.h"
#include "env/run_task.h"
#include "journal/compare/replica_position.h"
#include "procedures/config_edit.h"
#include "procedures/package.h"
#include "procedures/recovery/adopt_files.h"
#include "procedures/start/drive_matching.h"

namespace predastore::procedures {
namespace {

namespace fs = std::filesystem;

std::vector<std::string> drives_within(DriveSurvey& survey, const std::string& directory) {
  std::vector<std::string> paths{directory};
  for (const std::string& parent : {directory + "/drives/", directory + "/data/drives/"}) {
    if (!survey.at(directory).problem.empty()) break;
    for (const std::string& name : survey.at(parent).names) paths.push_back(parent + name);
  }
  std::erase_if(paths,
                [&](const auto& path) { return !survey.at(path).names.contains("drive.id"); });
  return paths;
}

Result<void> add_found_drive(DriveSurvey& survey, const std::string& path, FoundNode& found) {
  const DirectoryContents& drive = survey.at(path);
  if (!drive.identity || drive.identity->node == NodeId{}) return {};
  if (std::ranges::count(found.drives, drive.path) > 0) return {};
  for (const std::string& other : found.drives) {
    const std::optional<shard::DriveIdentity>& known = survey.at(other).identity;
    const char* conflict = nullptr;
    if (known && known->drive == drive.identity->drive) conflict = "are copies of one drive";
    if (found.cluster != drive.identity->cluster)
      conflict = "belong to different clusters";
    else if (found.node != drive.identity->node)
      return drives::different_nodes_error({other, found.node}, {drive.path, drive.identity->node});
    if (conflict != nullptr)
      return make_error(ErrorCode::Conflict,
                        fmt::format("{} and {} {}. Check that the right disks are mounted", other,
                                    drive.path, conflict));
  }
  found.cluster = drive.identity->cluster;
  found.node = drive.identity->node;
  found.drives.push_back(drive.path);
  return {};
}

// Each drive may have a newer map, which names further drives.
Result<void> add_mapped_drives(DriveSurvey& survey, FoundNode& found) {
  for (const std::string& directory : found.named) {
    const std::optional<shard::DriveMap>& map = survey.at(directory).map;
    if (map && found.node == NodeId{}) found.node = map->node;  // a data directory without a drive
  }
  for (const shard::DriveMap* map = nullptr; map != survey.newest_map(found.node);) {
    map = survey.newest_map(found.node);
    for (const auto& [path, id] : map->drives) {
      const std::optional<shard::DriveIdentity>& identity = survey.at(path).identity;
      if (!identity || identity->node != found.node) continue;
      PREDA_CHECK(add_found_drive(survey, path, found));
    }
  }
  return {};
}

Result<void> find_data_and_home(DriveSurvey& survey, FoundNode& found) {
  std::vector<std::string> paths = found.named;
  for (const std::string& directory : found.named) paths.push_back(directory + "/data");
  for (const std::string& drive : found.drives) {
    const fs::path parent = fs::path{drive}.parent_path();
    if (parent.filename() != "drives") continue;
    paths.push_back(parent.parent_path());
    if (paths.back().ends_with("/data")) paths.push_back(parent.parent_path().parent_path());
  }
  for (const std::string& path : paths) {
    const DirectoryContents& contents = survey.at(path);
    if (contents.home_files && found.home.empty()) found.home = contents.path;
    if (!contents.names.contains("drives.list") || found.drives.empty()) continue;
    const auto text = load_text(path + "/drives.list");
    const auto list = shard::decode_drive_list(text ? *text : "");
    if (list && list->node != found.node)
      return drives::different_nodes_error({found.drives.front(), found.node}, {path, list->node});
    if (found.data_dir.empty()) found.data_dir = contents.path;
  }
  return {};
}

// The drives, then the empty directories that can replace lost drives, then the configured paths.
std::vector<FoundDirectory> adoption_candidates(DriveSurvey& survey, const FoundNode& found,
                                                const node::Config& config) {
  std::vector<FoundDirectory> all;
  const auto add = [&](const std::string& directory, bool is_named) {
    const DirectoryContents& contents = survey.at(directory);
    if (std::ranges::count(all, contents.path, &FoundDirectory::path) > 0) return;
    const DriveId id = contents.identity ? contents.identity->drive : DriveId{};
    all.push_back({contents.path, id, false, is_named, contents.exists});
  };
  for (const std::string& drive : found.drives) add(drive, true);
  for (const std::string& directory : found.named) {
    if (survey.at(directory).exists && drives::is_unused(directory) &&
        !drives::is_beneath(survey.at(config.data_dir).path, directory) &&
        !drives::is_beneath(config.path, directory))
      add(directory, true);
  }
  for (const node::DriveEntry& drive : node::drives_of(config)) add(drive.directory, false);
  return all;
}

// The check rejects copies that may be outdated.
Task<Result<std::set<Pool>>> load_pools_of_copies(Environment env, node::Config config) {
  const drives::MakeDrive plain_access;
  PREDA_CO_CHECK(co_await drives::check_metadata_exists(env, config, plain_access));
  PREDA_CO_TRY(const auto directories, co_await drives::find_metadata_directories(env, config));
  if (directories.empty()) co_return make_error(ErrorCode::NotFound, "found no metadata");
  std::set<Pool> used;
  for (const std::string& directory : directories) {
    PREDA_CO_TRY(std::set<Pool> of_copy, co_await journal::load_used_pools(env, directory));
    used.merge(of_copy);
  }
  co_return used;
}

}  // namespace

Result<FoundNode> find_node(DriveSurvey& survey, const std::vector<std::string>& directories) {
  FoundNode found;
  for (const std::string& directory : directories) {
    found.named.push_back(survey.at(directory).path);
    for (const std::string& path : drives_within(survey, found.named.back())) {
      PREDA_CHECK(add_found_drive(survey, path, found));
    }
  }
  PREDA_CHECK(add_mapped_drives(survey, found));
  PREDA_CHECK(find_data_and_home(survey, found));
  const DirectoryContents* const newest = survey.newest_saved_files(found.node);
  if (newest == nullptr) return found;
  found.saved = newest->saved_files;
  found.saved_directory = newest->path + drives::kSavedDirectory;
  // Root copies these files for the server's user, who could link them to root's secrets.
  for (const std::string& name : survey.at(found.saved_directory).names) {
    const std::string path = found.saved_directory + "/" + name;
    if (std::error_code error; fs::is_symlink(path, error))
      return make_error(ErrorCode::Conflict,
                        path + " is a symbolic link, which no server has saved. Remove it");
  }
  return found;
}

Result<std::string> with_found_drives(DriveSurvey& survey, const FoundNode& found, std::string text,
                                      const node::Config& before, const std::string& path) {
  PREDA_TRY(auto file, drives::ConfigFile::parse(text, path));
  // The configured directory wins: another one may be a leftover with older metadata.
  const DirectoryContents& data = survey.at(file.config.data_dir);
  if (!found.data_dir.empty() && !data.names.contains("drives.list")) {
    set_config_string(text, "[storage]", "data_dir", found.data_dir);
    PREDA_TRY(file, drives::ConfigFile::parse(text, path));
  }
  const shard::DriveMap* const map = survey.newest_map(found.node);
  const std::vector<node::DriveEntry> previous = node::drives_of(before);
  const std::vector<node::DriveEntry> current = node::drives_of(file.config);
  // After an adoption, the map has the old paths until the server starts.
  const bool is_settled =
      !is_lost_file(path) && std::ranges::all_of(current, [&](const auto& drive) {
        return std::ranges::count(found.drives, survey.at(drive.directory).path) > 0;
      });
  std::vector<ExpectedDirectory> expected;
  for (std::size_t i = 0; i < current.size(); ++i) {
    const std::string& directory = previous.at(i).directory;
    const bool is_mapped = !is_settled && map != nullptr && map->drives.contains(directory);
    expected.push_back({survey.at(current[i].directory).path,
                        is_mapped ? map->drives.at(directory) : DriveId{}, false});
  }
  PREDA_TRY(const DirectoryMatch match,
            match_directories(expected, adoption_candidates(survey, found, file.config)));
  for (const std::string& added : match.added) {
    if (survey.at(added).identity && std::ranges::count(found.named, added) > 0)
      return make_error(ErrorCode::Conflict,
                        fmt::format("the node's configuration does not list the drive {}. Omit it, "
                                    "and use `predastore drive add` later",
                                    added));
  }
  std::map<std::string, std::string> moves;
  for (std::size_t i = 0; i < current.size(); ++i) {
    if (match.paths[i] != expected[i].path) moves[current[i].directory] = match.paths[i];
  }
  if (moves.empty()) return text;
  return drives::with_moved_drives(std::move(text), file.config, moves);
}

Result<std::set<Pool>> find_used_pools(const node::Config& config) {
  ProductionHost host{1};
  return run_until_done(host.loop, load_pools_of_copies(host.environment(), config));
}

Result<void> check_no_orphaned_drive(const std::string& directory) {
  DriveSurvey survey;
  if (survey.at(directory).names.contains(drives::kHomeConfigFile)) return {};
  const std::string data = directory == kInstalledDirectory ? kInstalledData : directory;
  const std::vector<std::string> found = drives_within(survey, data);
  if (found.empty() && !survey.at(data).names.contains("drives.list")) return {};
  return make_error(
      ErrorCode::AlreadyExists,
      fmt::format("{0} is not empty: it has the data of an existing node ({1}). To bring that node "
                  "back, run `predastore node adopt {0}`. If it was removed, `node join "
                  "--drives-of` reuses its drives. A new node needs an empty directory",
                  data, found.empty() ? data + "/drives.list" : found.front() + "/drive.id"));
}

}  // namespace predastore::procedures
