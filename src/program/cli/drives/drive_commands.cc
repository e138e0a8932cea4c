#include "cli/drives/drive_commands.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <cctype>
#include <filesystem>
#include <memory>

#include "base/text.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_options.h"
#include "cli/drives/drive_client.h"
#include "cli/exit_codes.h"
#include "cli/terminal.h"
#include "drives/drive_edit.h"
#include "drives/mount_points.h"
#include "drives/new_drive.h"
#include "drives/saved_files.h"

namespace predastore::cli {

namespace {

using admin::DriveVerb;

constexpr Duration kLookInterval = 1s;
// Shards that were on their way to a drive when it began to leave come after the last look.
constexpr int kRemovalTries = 5;

struct DriveCommand : AskingArguments {
  std::string node;
  std::string path;
  std::uint64_t capacity_bytes = 0;
};
using Shared = std::shared_ptr<DriveCommand>;

int fail_with(const Error& error) {
  fmt::print(stderr, "predastore: {}\n", error.detail);
  return error.code == ErrorCode::InvalidArgument ? kExitConfig : exit_code_for(error.code);
}

std::string note_on(const admin::api::Drive& drive) {
  if (drive.removal_error) return *drive.removal_error;
  if (!drive.obstacle.empty()) return drive.obstacle;
  return drive.leaving ? "draining to the other drives" : drive.problem;
}

void print_drives(admin::api::DriveList all, const DriveCommand& command) {
  if (command.cluster.is_json()) {
    all.changed.reset();
    fmt::print("{}\n", printable_json(encode_json(all)));
    return;
  }
  fmt::print("{:<12}  {:>10}  {:>10}  {}\n", "STATE", "SHARDS", "CAPACITY", "DRIVE");
  for (const admin::api::Drive& drive : all.drives) {
    const std::string note = note_on(drive);
    fmt::print("{:<12}  {:>10}  {:>10}  {}{}{}\n", printable(drive.state),
               size_text(drive.live_bytes), size_text(drive.capacity_bytes), printable(drive.place),
               note.empty() ? "" : ": ", printable(note));
  }
}

// Resolves the path as the shell would, and creates a new drive's directory, which may need root.
Result<std::string> prepare_local_path(const drives::ConfigFile& file,
                                       const admin::DriveCall& call) {
  std::string path = drives::absolute_path(call.path);
  auto drive = file.find_drive(call.path);
  if (!drive) drive = file.find_drive(path);
  if (drive && call.verb == DriveVerb::replace && drives::is_unused(drive->directory)) {
    PREDA_CHECK(drives::prepare_drive(file.config, drive->directory));
  }
  if (drive) return drive->place;
  if (call.verb != DriveVerb::add) return call.path;
  std::error_code error;
  const bool existed = std::filesystem::exists(path, error);
  PREDA_CHECK(drives::prepare_drive(file.config, call.path));
  // A typing error cannot be told from a new subdirectory of a mounted disk, so it is not rejected.
  if (const std::string directory = drives::resolved_path(path); !existed)
    fmt::print(stderr,
               "predastore: warning: {0} did not exist and was created on the file system mounted "
               "at {1}. If that is not the intended disk, run `predastore drive remove {0}`\n",
               directory, drives::MountTable::load().mount_point_of(directory).value_or("/"));
  return path;
}

// Reports the progress. When the drain has ended, a repeated request returns the outcome.
Result<admin::api::DriveList> wait_for_removal(DriveClient& client, const std::string& place) {
  std::uint64_t least_bytes = UINT64_MAX;
  for (int attempts = 0;; client.wait(kLookInterval)) {
    PREDA_TRY(const admin::api::DriveList all, client.execute({DriveVerb::list}));
    const admin::api::Drive* const drive = admin::drive_at(all, place);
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
    }
  }
}

Result<drives::ConfigFile> load_node_config(const DriveCommand& command) {
  const ClusterChoice& cluster = command.cluster;
  PREDA_TRY(const ClusterLocation location,
            locate_cluster(cluster.config_file, cluster.directory, LookupOrder::node_first));
  if (!location.demo_directory.empty() && command.node.empty())
    return make_error(ErrorCode::NotFound,
                      fmt::format("{} is a demo cluster. Select a node with --node or --config",
                                  location.demo_directory));
  return drives::ConfigFile::load(drives::resolved_path(location.config_file));
}

Result<admin::api::DriveList> run_drive_command(DriveVerb verb, const DriveCommand& command) {
  PREDA_TRY(const auto file, load_node_config(command));
  admin::DriveCall call{verb, command.path, command.capacity_bytes};
  if (command.node.empty() && verb != DriveVerb::list) {
    PREDA_TRY(call.path, prepare_local_path(file, call));
  }
  DriveClient client{file.config, command.node};
  PREDA_TRY(admin::api::DriveList drives, client.execute(call));
  const std::string place = drives.changed.value_or(call.path);
  if (verb != DriveVerb::remove || admin::drive_at(drives, place) == nullptr) return drives;
  return wait_for_removal(client, place);
}

CLI::App* add_command(CLI::App& parent, const Shared& parsed, const std::string& name,
                      const std::string& help, DriveVerb verb) {
  CLI::App* app = add_asking_command(parent, parsed, name, help, [verb](const DriveCommand& given) {
    const auto drives = run_drive_command(verb, given);
    if (!drives) return fail_with(drives.error());
    print_drives(*drives, given);
    return kExitOk;
  });
  app->add_option("--node", parsed->node, "Manage the drives of this node, from any machine");
  return app;
}

}  // namespace

void add_drive_commands(CLI::App& root, std::function<int()>* command) {
  auto parsed = make_arguments<DriveCommand>(command);
  CLI::App* drive =
      add_family(root, "drive", "Add, replace and remove the drives of a running node");
  add_command(*drive, parsed, "ls", "List the drives with their state and usage", DriveVerb::list);
  CLI::App* adding =
      add_command(*drive, parsed, "add", "Add an empty directory as a drive, or cancel a removal",
                  DriveVerb::add);
  adding->add_option("PATH", parsed->path, "Directory on the new disk")->required();
  adding
      ->add_option("--capacity", parsed->capacity_bytes,
                   "Limit the drive to this size, such as 1.5TiB; 0 uses the file system's size. "
                   "In this option, GB and TB are powers of 1024 too")
      ->transform(CLI::AsSizeValue(false).description(""))  // runs last, for "GIB" and "EB"
      ->transform([](std::string size) {
        for (char& c : size) c = c == 'i' ? c : static_cast<char>(std::toupper(c));
        // Released scripts rely on binary units. Without its "B", every unit is binary.
        const auto bytes = parse_size(size.ends_with('B') ? size.substr(0, size.size() - 1) : size);
        return bytes ? std::to_string(*bytes) : size;
      })
      ->type_name("SIZE");
  CLI::App* replacing =
      add_command(*drive, parsed, "replace",
                  "Use the disk that is mounted in place of a failed drive", DriveVerb::replace);
  replacing->add_option("PATH", parsed->path, "Path of the failed drive")->required();
  CLI::App* removing =
      add_command(*drive, parsed, "remove",
                  "Move all shards to the other drives and release a drive", DriveVerb::remove);
  removing->add_option("PATH", parsed->path, "Path of the drive")->required();
  drive->footer(
      "An interrupted removal continues on the server. If the server cannot write its\n"
      "configuration file, repeat the command.\n\n"
      "EXAMPLES\n"
      "    predastore drive ls\n"
      "    predastore drive ls --node n2\n"
      "    predastore drive add /mnt/d4\n"
      "    predastore drive replace /mnt/d2\n"
      "    predastore drive remove /mnt/d3");
}

}  // namespace predastore::cli
