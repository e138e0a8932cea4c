#include "procedures/start/newer_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

#include "crypto/certificates.h"
#include "digest/crc.h"
#include "drives/drive_sections.h"

namespace predastore::procedures {
namespace {

struct HomeRollback {
  shard::DriveMap old_map;
  drives::StartupFiles saved;
};

// A home directory without data has no map. That of the data directory stands in for it.
std::optional<HomeRollback> find_home_rollback(DriveSurvey& survey, const node::Config& config) {
  survey.read_all(config);
  std::vector<std::string> directories{config.data_dir};
  for (const node::DriveEntry& drive : node::drives_of(config))
    directories.push_back(drive.directory);
  const shard::DriveMap* own = nullptr;
  for (const std::string& directory : directories) {
    const std::optional<shard::DriveMap>& map = survey.at(directory).map;
    const bool is_own = drives::is_home_on_data_disk(config)
                            ? is_in_home(config, directory)
                            : drives::is_beneath(directory, config.data_dir);
    if (!map || map->node != config.node_id || !is_own) continue;
    if (own == nullptr || map->generation > own->generation) own = &*map;
  }
  const DirectoryContents* const newest = survey.newest_saved_files(config.node_id);
  if (own == nullptr || newest == nullptr || !newest->map || !newest->saved_files ||
      newest->map->generation <= own->generation ||
      newest->map->files_checksum == own->files_checksum)
    return std::nullopt;
  return HomeRollback{*own, drives::decrypted(*newest->saved_files)};
}

// The checksum omits the files that the server could not read, but root can.
bool has_startup_checksum(const drives::StartupFiles& files, std::uint64_t checksum) {
  constexpr std::array kRootFiles = {"ca.key", "operator.key", "operator.pem", "root_key.toml"};
  for (unsigned hidden = 0; hidden < 1U << kRootFiles.size(); ++hidden) {
    drives::StartupFiles visible = files;
    for (std::size_t i = 0; i < kRootFiles.size(); ++i) {
      if (((hidden >> i) & 1U) != 0) visible.contents.erase(kRootFiles.at(i));
    }
    if (drives::startup_checksum(visible) == checksum) return true;
  }
  return false;
}

std::string startup_text(const drives::StartupFiles& files, const std::string& name) {
  return files.contents.contains(name) ? files.contents.at(name) : std::string{};
}

constexpr std::array kUpdatedFiles = {"node.pem", "node.key",           "s3.pem",
                                      "s3.key",   drives::kMembersFile, drives::kHomeConfigFile};

std::string update_mark_line(const HomeRollback& rollback, const drives::StartupFiles& home,
                             const char* name) {
  return fmt::format("{} {} {}\n", name, rollback.old_map.generation,
                     digest::crc32(as_bytes(startup_text(home, name))));
}

// Whether each file is either unchanged since the mark, or already updated.
bool is_interrupted_update(const HomeRollback& rollback, const drives::StartupFiles& home,
                           const std::string& mark) {
  return std::ranges::all_of(kUpdatedFiles, [&](const char* name) {
    return startup_text(home, name) == startup_text(rollback.saved, name) ||
           mark.find(update_mark_line(rollback, home, name)) != std::string::npos;
  });
}

// A certificate returns only with its key. A link belongs to another program.
void add_newer_pair(const drives::StartupFiles& home, const drives::StartupFiles& saved,
                    const std::string& stem, bool is_unedited, NewerFiles& newer) {
  const std::string pem = stem + ".pem";
  const std::string key = stem + ".key";
  const std::string certificate = startup_text(saved, pem);
  std::error_code error;
  if (certificate.empty() || certificate == startup_text(home, pem) ||
      std::filesystem::is_symlink(home.home + "/" + pem, error))
    return;
  if (crypto::check_pair({certificate, startup_text(home, key)})) {
    // An interrupted attempt may have written only the key.
    if (is_unedited || !crypto::check_pair({startup_text(home, pem), startup_text(home, key)}))
      newer.others[pem] = certificate;
  } else if (is_unedited && crypto::check_pair({certificate, startup_text(saved, key)})) {
    newer.others[key] = startup_text(saved, key);
    newer.others[pem] = certificate;
  }
}

}  // namespace

bool is_in_home(const node::Config& config, const std::string& directory) {
  const std::filesystem::path file{drives::absolute_path(config.path)};
  return drives::is_beneath(drives::absolute_path(directory), file.parent_path().string());
}

Result<std::string> with_newest_drives(DriveSurvey& survey, std::string text,
                                       const node::Config& config) {
  const std::optional<HomeRollback> rollback = find_home_rollback(survey, config);
  if (!rollback) return text;
  // The configuration was written after that map if it has other drives.
  for (const node::DriveEntry& drive : config.drives) {
    if (!is_in_home(config, drive.directory) &&
        !rollback->old_map.drives.contains(drives::absolute_path(drive.directory)))
      return text;
  }
  if (!drives::is_home_on_data_disk(config) &&
      node::drives_of(config).size() != rollback->old_map.drives.size())
    return text;
  PREDA_TRY(const node::Config saved, parse_startup_files(rollback->saved));
  const bool is_same = std::ranges::equal(saved.drives, config.drives, {}, &node::DriveEntry::place,
                                          &node::DriveEntry::place);
  if (is_same || saved.drives.empty()) return text;
  return drives::with_only_drives(std::move(text), config, saved.drives);
}

Result<NewerFiles> find_newer_files(DriveSurvey& survey, const std::string& text,
                                    const node::Config& config) {
  NewerFiles newer;
  PREDA_TRY(newer.config_text, with_newest_drives(survey, text, config));
  const std::optional<HomeRollback> rollback = find_home_rollback(survey, config);
  if (!rollback || drives::is_home_on_data_disk(config)) return newer;
  const drives::StartupFiles& saved = rollback->saved;
  if (drives::absolute_path(config.path) != saved.home + "/" + drives::kHomeConfigFile)
    return newer;
  PREDA_TRY(const drives::StartupFiles home, drives::load_home_files(saved.home));
  const auto stored_mark = load_text(saved.home + "/" + kUpdateMark);
  const bool is_resumed = stored_mark && is_interrupted_update(*rollback, home, *stored_mark);
  const bool is_unedited =
      is_resumed || has_startup_checksum(home, rollback->old_map.files_checksum);
  // A drive never decides which CA a node trusts.
  if (startup_text(home, "ca.pem") == startup_text(saved, "ca.pem"))
    add_newer_pair(home, saved, "node", is_unedited, newer);
  add_newer_pair(home, saved, "s3", is_unedited, newer);
  if (!is_unedited) return newer;
  const std::string members = startup_text(saved, drives::kMembersFile);
  if (!members.empty() && members != startup_text(home, drives::kMembersFile))
    newer.others[drives::kMembersFile] = members;
  newer.config_text = saved.contents.at(drives::kHomeConfigFile);
  if (newer.config_text != text) newer.others[drives::kPreviousConfigFile] = text;
  if (is_resumed) {
    newer.others[kUpdateMark] = *stored_mark;
  } else if (!newer.others.empty()) {
    for (const char* const name : kUpdatedFiles)
      newer.others[kUpdateMark] += update_mark_line(*rollback, home, name);
  }
  return newer;
}

}  // namespace predastore::procedures
