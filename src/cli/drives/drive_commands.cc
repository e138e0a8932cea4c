#include "cli/drives/drive_commands.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <memory>

#include "cli/cluster/answer_fields.h"
#include "cli/drives/drive_client.h"
#include "cli/exit_codes.h"
#include "cli/installed.h"
#include "cli/terminal.h"
#include "node/drives/drive_edit.h"
#include "node/drives/mount_points.h"
#include "node/drives/new_drive.h"
#include "node/drives/saved_files.h"

namespace predastore::cli {

namespace {

using admin::DriveVerb;

constexpr Duration kLookInterval = 1s;
// Shards that were on their way to a drive when it began to leave come after the last look.
constexpr int kRemovalTries = 5;

struct DriveCommand {
  std::string config_file = config_from_environment().value_or(kInstalledConfig);
  std::string output = "table";
  std::string node;
  std::string path;
  std::uint64_t capacity_bytes = 0;
};
using Shared = std::shared_ptr<DriveCommand>;

int fail_with(const Error& error) {
  fmt::print(stderr, "predastore: {}\n", error.detail);
  switch (error.code) {
    case ErrorCode::NotFound: return kExitNotFound;
    case ErrorCode::InvalidArgument: return kExitConfig;
    case ErrorCode::Unavailable: return kExitUnreachable;
    default: return kExitFailed;
  }
}

std::string note_on(const admin::api::Drive& drive) {
  if (drive.removal_error) return *drive.removal_error;
  if (!drive.obstacle.empty()) return drive.obstacle;
  return drive.leaving ? "leaves: its shards go to the other drives" : drive.problem;
}

void print_drives(admin::api::DriveList all, const DriveCommand& command) {
  if (command.output == "json") {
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
Result<std::string> prepare_local_path(const node::ConfigFile& file, const admin::DriveCall& call) {
  std::string path = node::absolute_path(call.path);
  auto drive = file.find_drive(call.path);
  if (!drive) drive = file.find_drive(path);
  if (drive && call.verb == DriveVerb::replace && node::is_unused(drive->directory)) {
    PREDA_CHECK(node::prepare_drive(file.config, drive->directory));
  }
  if (drive) return drive->place;
  if (call.verb != DriveVerb::add) return call.path;
  std::error_code error;
  const bool existed = std::filesystem::exists(path, error);
  PREDA_CHECK(node::prepare_drive(file.config, call.path));
  // A typing error cannot be told from a new subdirectory of a mounted disk, so it is not rejected.
  if (const std::string directory = node::resolved_path(path); !existed)
    fmt::print(stderr,
               "predastore: warning: {0} did not exist and was created on the file system mounted "
               "at {1}. If that is not the intended disk, run `predastore drive remove {0}`\n",
               directory, node::MountTable::load().mount_point_of(directory).value_or("/"));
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
    if (drive == nullptr || node::has_drain_ended(*drive)) {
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

Result<admin::api::DriveList> run_drive_command(DriveVerb verb, const DriveCommand& command) {
  PREDA_TRY(const auto file, node::ConfigFile::load(node::resolved_path(command.config_file)));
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

CLI::App* add_command(CLI::App& parent, const Shared& parsed, std::function<int()>* command,
                      const std::string& name, const std::string& help, DriveVerb verb) {
  CLI::App* app = parent.add_subcommand(name, help);
  app->add_option("--config", parsed->config_file, "The node's TOML file, on its own machine")
      ->capture_default_str();
  app->add_option("--node", parsed->node, "Manage the drives of this node, from any machine");
  app->add_option("--output", parsed->output, "table or json")
      ->check(CLI::IsMember({"table", "json"}))
      ->capture_default_str();
  app->callback([parsed, command, verb] {
    *command = [parsed, verb] {
      const auto drives = run_drive_command(verb, *parsed);
      if (!drives) return fail_with(drives.error());
      print_drives(*drives, *parsed);
      return int{kExitOk};
    };
  });
  return app;
}

}  // namespace

void add_drive_commands(CLI::App& root, std::function<int()>* command) {
  auto parsed = std::make_shared<DriveCommand>();
  CLI::App* drive = root.add_subcommand("drive", "The drives of a node, while it runs");
  drive->require_subcommand(1);
  add_command(*drive, parsed, command, "ls", "List the drives and what is on them",
              DriveVerb::list);
  CLI::App* adding = add_command(*drive, parsed, command, "add",
                                 "Take an empty directory as a new drive", DriveVerb::add);
  adding->add_option("PATH", parsed->path, "A directory on the new drive")->required();
  adding->add_option("--capacity", parsed->capacity_bytes, "Bytes that it may fill; 0: all")
      ->transform(CLI::AsSizeValue(false));
  adding->footer("EXAMPLE\n    predastore drive add /mnt/d4");
  CLI::App* replacing =
      add_command(*drive, parsed, command, "replace",
                  "Take the drive that is now in the place of a failed one", DriveVerb::replace);
  replacing->add_option("PATH", parsed->path, "Where the failed one was")->required();
  CLI::App* removing =
      add_command(*drive, parsed, command, "remove",
                  "Move all shards of a drive to the others, and let it go", DriveVerb::remove);
  removing->add_option("PATH", parsed->path, "The drive")->required();
}

}  // namespace predastore::cli
