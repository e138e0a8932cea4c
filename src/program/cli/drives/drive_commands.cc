#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <memory>
#include <tuple>

#include "base/text.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_command.h"
#include "cli/drives/drive_client.h"
#include "cli/drives/drive_state.h"
#include "cli/drives/scrub_text.h"
#include "cli/table.h"
#include "cli/terminal.h"
#include "drives/drive_edit.h"
#include "drives/new_drive.h"
#include "drives/saved_files.h"

namespace predastore::cli {

namespace {

using admin::DriveVerb;

constexpr Duration kLookInterval = 1s;
// Shards that were on their way to a drive when it began to leave come after the last look.
constexpr int kRemovalTries = 5;

int fail_with(const Error& error) {
  fmt::print(stderr, "predastore: {}\n", error.detail);
  return error.code == ErrorCode::InvalidArgument ? kExitConfig : exit_code_for(error.code);
}

const std::optional<std::string>& reason_to_wait(const admin::api::Drive& drive) {
  return drive.live_bytes == 0 ? drive.journal_wait : drive.repair_wait;
}

std::string note_on(const admin::api::Drive& drive) {
  if (drive.removal_error) return *drive.removal_error;
  if (!drive.obstacle.empty()) return drive.obstacle;
  if (const auto& reason = reason_to_wait(drive)) return *reason;
  if (drive.leaving)
    return drive.pool ? "draining to the other drives of its pool" : "draining to the other drives";
  return drive.problem.empty() && drive.scrub ? scrub_note(*drive.scrub) : drive.problem;
}

void print_drives(admin::api::DriveList all, const ClusterChoice& cluster) {
  if (cluster.is_json()) {
    all.changed.reset();
    fmt::print("{}\n", printable_json(encode_json(all)));
    return;
  }
  const bool has_pools =
      std::ranges::any_of(all.drives, [](const auto& drive) { return drive.pool.has_value(); });
  const auto with_columns = [](auto... pool) {
    return Table{"STATE",
                 numeric("SHARDS"),
                 numeric("RECLAIMABLE"),
                 numeric("CAPACITY"),
                 "SCRUBBED",
                 pool...,
                 "DRIVE"};
  };
  Table table = has_pools ? with_columns("POOL") : with_columns();
  for (const admin::api::Drive& drive : all.drives) {
    const std::string note = note_on(drive);
    const auto add_row = [&](const auto&... pool) {
      table.add(drive_state_text(drive), size_text(drive.live_bytes),
                size_text(drive.reclaimable_bytes), size_text(drive.capacity_bytes),
                drive.scrub ? last_scrub_text(*drive.scrub) : "-", pool...,
                note.empty() ? drive.place : drive.place + ": " + note);
    };
    if (drive.pool)
      add_row(*drive.pool);
    else
      add_row();
  }
  table.print();
}

// Resolves the path as the shell would, and creates a replacement's directory, which may need root.
Result<std::string> prepare_local_path(const drives::ConfigFile& file,
                                       const admin::DriveCall& call) {
  const std::string path = drives::absolute_path(call.path);
  auto drive = file.find_drive(call.path);
  if (!drive) drive = file.find_drive(path);
  if (drive && call.verb == DriveVerb::replace && drives::is_unused(drive->directory)) {
    PREDA_CHECK(drives::prepare_drive(file.config, drive->directory));
  }
  if (drive) return drive->place;
  return call.verb == DriveVerb::add ? path : call.path;
}

// The node can check only a directory that it may use. If it rejects the drive, the directory
// returns to its earlier state.
Result<admin::api::DriveList> add_local_drive(DriveClient& client, const node::Config& config,
                                              const admin::DriveCall& call) {
  std::filesystem::path directory = drives::resolved_path(call.path);
  std::filesystem::path existing = directory;
  struct stat before{};
  while (::stat(existing.c_str(), &before) != 0 && existing.has_relative_path())
    existing = existing.parent_path();
  const bool existed = existing == directory;
  PREDA_CHECK(drives::check_drive_capacity(call.capacity_bytes));
  PREDA_CHECK(drives::prepare_drive(config, call.path));
  auto drives = client.execute(call);
  const bool may_be_added = drives || drives.error().code == ErrorCode::Unavailable ||
                            drives.error().code == ErrorCode::Internal;
  if (may_be_added) {
    if (!existed) fmt::print(stderr, "predastore: {}\n", drives::created_drive_warning(call.path));
  } else if (!existed) {
    while (directory != existing && ::rmdir(directory.c_str()) == 0)
      directory = directory.parent_path();
  } else if (drives::is_unused(directory)) {
    std::ignore = ::chown(directory.c_str(), before.st_uid, before.st_gid);
  }
  return drives;
}

// Reports the progress. When the drain has ended, a repeated request returns the outcome.
Result<admin::api::DriveList> wait_for_removal(DriveClient& client, const std::string& place) {
  std::uint64_t least_bytes = UINT64_MAX;
  std::string last_reason;
  for (int attempts = 0;; client.wait(kLookInterval)) {
    const auto all = client.execute({DriveVerb::list});
    if (!all)
      return make_error(all.error().code,
                        "the removal has started, but its progress is unknown. Check it later with "
                        "`predastore drive ls`.\nThe progress request failed: " +
                            all.error().detail);
    const admin::api::Drive* const drive = admin::drive_at(*all, place);
    if (drive != nullptr && !drive->leaving)
      return make_error(ErrorCode::Conflict, printable(drive->removal_error.value_or(fmt::format(
                                                 "the removal of {} was cancelled", place))));
    if (drive == nullptr || drives::has_drain_ended(*drive)) {
      auto removed = client.execute({DriveVerb::remove, place});
      if (removed && admin::drive_at(*removed, place) != nullptr) continue;
      const bool may_retry = !removed && removed.error().code == ErrorCode::Conflict &&
                             drive != nullptr && drive->obstacle.empty();
      if (!may_retry || ++attempts == kRemovalTries) return removed;
    } else if (drive->live_bytes > 0 && drive->live_bytes < least_bytes) {
      least_bytes = drive->live_bytes;
      fmt::print(stderr, "{} left on {}\n", size_text(least_bytes), printable(place));
    } else if (const auto& reason = reason_to_wait(*drive); reason && *reason != last_reason) {
      last_reason = *reason;
      fmt::print(stderr, "waiting to release {}: {}\n", printable(place), printable(last_reason));
    }
  }
}

Result<drives::ConfigFile> load_node_config(const ClusterChoice& cluster, const std::string& node) {
  PREDA_TRY(const ClusterLocation location,
            locate_cluster(cluster.config_file, cluster.directory, LookupOrder::node_first));
  if (!location.demo_directory.empty() && node.empty())
    return make_error(ErrorCode::NotFound,
                      fmt::format("{} is a demo cluster. Select a node with --node or --config",
                                  location.demo_directory));
  return drives::ConfigFile::load(drives::resolved_path(location.config_file));
}

Result<admin::api::DriveList> run_drive_command(const ClusterChoice& cluster,
                                                const std::string& node, admin::DriveCall call) {
  PREDA_TRY(const auto file, load_node_config(cluster, node));
  if (node.empty() && call.verb != DriveVerb::list && call.verb != DriveVerb::compact) {
    PREDA_TRY(call.path, prepare_local_path(file, call));
  }
  DriveClient client{file.config, node};
  if (node.empty() && call.verb == DriveVerb::add && !file.find_drive(call.path))
    return add_local_drive(client, file.config, call);
  PREDA_TRY(admin::api::DriveList drives, client.execute(call));
  const std::string place = drives.changed.value_or(call.path);
  if (call.verb != DriveVerb::remove || admin::drive_at(drives, place) == nullptr) return drives;
  fmt::print(stderr,
             "removing {}; the node continues to move shards if this command is interrupted\n",
             printable(place));
  return wait_for_removal(client, place);
}

// Returns the request, to bind options to.
admin::DriveCall& send_drive_call(ClusterCommand command, DriveVerb verb,
                                  const char* path_help = nullptr) {
  auto& call = command.state(admin::DriveCall{verb});
  const auto& node = command.text("--node", "Manage the drives of this node, from any machine");
  if (path_help != nullptr) command.option("PATH", call.path, path_help).required();
  command.runs([&](const ClusterChoice& cluster) {
    if (call.pool) {
      PREDA_CHECK_EXIT(kExitUsage, Pool::parse(*call.pool));
    }
    const auto drives = run_drive_command(cluster, node, call);
    if (!drives) return fail_with(drives.error());
    print_drives(*drives, cluster);
    if (call.verb == DriveVerb::compact)
      fmt::print(stderr, "requested compaction; follow RECLAIMABLE with `predastore drive ls{}`\n",
                 node.empty() ? "" : " --node " + printable(node));
    return kExitOk;
  });
  return call;
}

}  // namespace

void add_drive_commands(Command& root) {
  Command drive = root.group("drive", "Add, replace and remove the drives of a running node");
  send_drive_call({drive, "ls", "List the drives with their state and usage"}, DriveVerb::list);
  ClusterCommand add{drive, "add",
                     "Add an empty directory or an earlier drive, or cancel a removal"};
  auto& call = send_drive_call(add, DriveVerb::add, "Directory on the new disk");
  add.option("--capacity", call.capacity_bytes,
             "Limit the drive to this size, such as 1.5TiB; 0 uses the file system's size. "
             "In this option alone, GB means GiB and TB means TiB")
      .binary_size();
  add.option("--pool", call.pool, "Put the drive into this pool, such as hdd");
  send_drive_call({drive, "replace", "Use the disk that is mounted in place of a failed drive"},
                  DriveVerb::replace, "Path of the failed drive");
  send_drive_call({drive, "rm", "Remove a drive after moving its shards to the others"},
                  DriveVerb::remove, "Path of the drive");
  send_drive_call({drive, "compact", "Return the reclaimable space of a node to its file systems"},
                  DriveVerb::compact);
  drive.footer(
      "An interrupted removal continues on the server. If the server cannot write its\n"
      "configuration file, repeat the command.\n\n"
      "EXAMPLES\n"
      "    predastore drive ls\n"
      "    predastore drive ls --node n2\n"
      "    predastore drive add /mnt/d4\n"
      "    predastore drive add /mnt/hdd1 --pool hdd\n"
      "    predastore drive replace /mnt/d2\n"
      "    predastore drive rm /mnt/d3\n"
      "    predastore drive compact --node n2");
}

}  // namespace predastore::cli
