#include "cli/drives/drive_commands.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <memory>

#include "cli/cluster/answer_fields.h"
#include "cli/demo/demo_layout.h"
#include "cli/drives/drive_sections.h"
#include "cli/drives/new_drive.h"
#include "cli/drives/own_node.h"
#include "cli/exit_codes.h"
#include "cli/installed.h"
#include "node/drives/mount_points.h"
#include "node/drives/saved_files.h"

namespace predastore::cli {

namespace json = boost::json;
namespace fs = std::filesystem;

namespace {

constexpr Duration kLookInterval = 1s;
// Shards that were on their way to a drive when it began to leave come after the last look.
constexpr int kRemovalTries = 5;

struct DriveCommand {
  std::string config_file = config_from_environment().value_or(kInstalledConfig);
  std::string output = "table";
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

std::string note_on(const json::object& drive) {
  if (const std::string obstacle = text_of(drive, "obstacle"); !obstacle.empty()) return obstacle;
  if (flag_of(drive, "leaving")) return "leaves: its shards go to the other drives";
  return text_of(drive, "problem");
}

void print_drives(const json::array& drives, const DriveCommand& command) {
  if (command.output == "json") {
    json::object all;
    all["drives"] = drives;
    fmt::print("{}\n", json::serialize(all));
    return;
  }
  fmt::print("{:<12}  {:>10}  {:>10}  {}\n", "STATE", "SHARDS", "CAPACITY", "DRIVE");
  for (const json::value& value : drives) {
    if (!value.is_object()) continue;
    const json::object& drive = value.as_object();
    const std::string note = note_on(drive);
    fmt::print("{:<12}  {:>10}  {:>10}  {}{}{}\n", text_of(drive, "state"),
               size_text(number_of(drive, "live_bytes")),
               size_text(number_of(drive, "capacity_bytes")), text_of(drive, "place"),
               note.empty() ? "" : ": ", note);
  }
}

int report(const Result<json::array>& answer, const DriveCommand& command) {
  if (answer) {
    print_drives(*answer, command);
    return kExitOk;
  }
  if (answer.error().code != ErrorCode::Unavailable) return fail_with(answer.error());
  fmt::print(stderr,
             "predastore: the file is changed, but the node does not answer. It acts on the file "
             "when it starts\n");
  return kExitUnreachable;
}

const json::object* find_drive(const json::array& drives, const std::string& place) {
  for (const json::value& value : drives) {
    if (value.is_object() && text_of(value.as_object(), "place") == place)
      return &value.as_object();
  }
  return nullptr;
}

// The drive as the configuration has it. `path`: as it is there, or as the shell would have it.
Result<node::DriveEntry> entry_of(const node::Config& config, const std::string& path) {
  for (const node::DriveEntry& drive : node::drives_of(config)) {
    if (drive.place == path || is_same_place(drive.directory, path)) return drive;
  }
  return make_error(ErrorCode::NotFound, fmt::format("{} has no drive {}", config.path, path));
}

int list(OwnNode& node, const DriveCommand& command) {
  const auto drives = node.drives();
  if (!drives) return fail_with(drives.error());
  print_drives(*drives, command);
  return kExitOk;
}

// A typing error cannot be told from a new subdirectory of a mounted disk, so it is not rejected.
void warn_of_created_directory(const std::string& path) {
  const std::string directory = node::resolved_path(path);
  fmt::print(stderr,
             "predastore: warning: {0} did not exist and was created on the file system mounted at "
             "{1}. If that is not the intended disk, run `predastore drive remove {0}`\n",
             directory, node::MountTable::load().mount_point_of(directory).value_or("/"));
}

Result<json::array> add_drive(OwnNode& node, const DriveCommand& command) {
  std::error_code error;
  const bool is_created = !fs::exists(command.path, error);
  PREDA_CHECK(prepare_drive(node.config(), command.path));
  if (is_created) warn_of_created_directory(command.path);
  fs::path path = fs::absolute(command.path, error).lexically_normal();
  if (!path.has_filename()) path = path.parent_path();
  PREDA_TRY(std::string text,
            with_drive(node.text(), node.config(), path.string(), command.capacity_bytes));
  return node.change(std::move(text));
}

// A drive that is there already, as after an interrupted command, is taken in if the node does not
// have it, and stays if it was leaving.
int add(OwnNode& node, const DriveCommand& command) {
  const auto there = entry_of(node.config(), command.path);
  if (!there) return report(add_drive(node, command), command);
  if (there->is_leaving) {
    auto text = with_drain(node.text(), node.config(), there->directory, false);
    if (!text) return fail_with(text.error());
    return report(node.change(*std::move(text)), command);
  }
  const auto drives = node.drives();
  if (drives && find_drive(*drives, there->place) != nullptr)
    return fail_with(make_error(ErrorCode::AlreadyExists,
                                fmt::format("{} is a drive of this node already", command.path)));
  return report(node.take_drives(), command);
}

int replace(OwnNode& node, const DriveCommand& command) {
  const auto there = entry_of(node.config(), command.path);
  if (!there) return fail_with(there.error());
  // Of what is not empty the node knows best whether it can be a drive.
  const Result<void> prepared =
      is_unused(there->directory) ? prepare_drive(node.config(), there->directory) : Result<void>{};
  if (!prepared) return fail_with(prepared.error());
  const auto answer = node.take_drives(there->place);
  if (answer || answer.error().code != ErrorCode::Unavailable) return report(answer, command);
  fmt::print(stderr, "predastore: the node does not answer. It takes the drive when it starts\n");
  return kExitUnreachable;
}

// Until the drive has no shards, or is out of order. When this is interrupted, the node goes on,
// and the command can be repeated.
Result<void> wait_until_empty(OwnNode& node, const std::string& place) {
  double least = -1;
  for (;;) {
    PREDA_TRY(const json::array drives, node.drives());
    const json::object* const drive = find_drive(drives, place);
    if (drive == nullptr || text_of(*drive, "state") == "failed") return {};
    const double left = number_of(*drive, "live_bytes");
    if (left == 0) return {};
    if (least < 0 || left < least) fmt::print(stderr, "{} left on {}\n", size_text(left), place);
    least = least < 0 ? left : std::min(left, least);
    if (const std::string obstacle = text_of(*drive, "obstacle"); !obstacle.empty())
      return make_error(ErrorCode::NoSpace, obstacle);
    node.wait(kLookInterval);
  }
}

Result<json::array> drain_and_remove(OwnNode& node, const std::string& directory) {
  PREDA_TRY(std::string text, with_drain(node.text(), node.config(), directory, true));
  PREDA_CHECK(node.change(std::move(text)));
  PREDA_TRY(const node::DriveEntry drive, entry_of(node.config(), directory));
  for (int tries = 1;; ++tries) {
    const Result<void> emptied = wait_until_empty(node, drive.place);
    PREDA_CHECK(node.reload());
    if (!emptied && emptied.error().code == ErrorCode::NoSpace) {
      PREDA_TRY(text, with_drain(node.text(), node.config(), drive.directory, false));
      PREDA_CHECK(node.change(std::move(text)));
      return make_error(ErrorCode::Conflict, fmt::format("{}. Add a drive first; {} stays in use",
                                                         emptied.error().detail, drive.place));
    }
    PREDA_CHECK(emptied);
    PREDA_TRY(text, without_drive(node.text(), node.config(), drive.directory));
    auto removed = node.change(std::move(text));
    const bool is_refused = !removed && removed.error().code == ErrorCode::Conflict;
    if (!is_refused || tries == kRemovalTries) return removed;
    node.wait(kLookInterval);
  }
}

// One that is out of order goes at once: it gives nothing away any more.
Result<json::array> remove_drive(OwnNode& node, const std::string& path) {
  PREDA_TRY(const node::DriveEntry drive, entry_of(node.config(), path));
  if (node::drives_of(node.config()).size() == 1)
    return make_error(ErrorCode::Conflict, "the node has no other drive. Add one first");
  PREDA_TRY(const json::array drives, node.drives());  // before anything is changed
  const json::object* const now = find_drive(drives, drive.place);
  const bool is_dead = now == nullptr || text_of(*now, "state") == "failed";
  if (!is_dead) return drain_and_remove(node, drive.directory);
  PREDA_TRY(std::string text, without_drive(node.text(), node.config(), drive.directory));
  return node.change(std::move(text));
}

int remove(OwnNode& node, const DriveCommand& command) {
  const auto removed = remove_drive(node, command.path);
  if (!removed) return fail_with(removed.error());
  print_drives(*removed, command);
  return kExitOk;
}

CLI::App* add_command(CLI::App& parent, const Shared& parsed, std::function<int()>* command,
                      const std::string& name, const std::string& help,
                      int (*run)(OwnNode&, const DriveCommand&)) {
  CLI::App* app = parent.add_subcommand(name, help);
  app->add_option("--config", parsed->config_file, "The node's TOML file, on its own machine")
      ->capture_default_str();
  app->add_option("--output", parsed->output, "table or json")
      ->check(CLI::IsMember({"table", "json"}))
      ->capture_default_str();
  app->callback([parsed, command, run] {
    *command = [parsed, run] {
      const auto node = OwnNode::load(parsed->config_file);
      return node ? run(**node, *parsed) : fail_with(node.error());
    };
  });
  return app;
}

}  // namespace

void add_drive_commands(CLI::App& root, std::function<int()>* command) {
  auto parsed = std::make_shared<DriveCommand>();
  CLI::App* drive = root.add_subcommand("drive", "The drives of a node, while it runs");
  drive->require_subcommand(1);
  add_command(*drive, parsed, command, "ls", "List the drives and what is on them", list);
  CLI::App* adding =
      add_command(*drive, parsed, command, "add", "Take an empty directory as a new drive", add);
  adding->add_option("PATH", parsed->path, "A directory on the new drive")->required();
  adding->add_option("--capacity", parsed->capacity_bytes, "Bytes that it may fill; 0: all")
      ->transform(CLI::AsSizeValue(false));
  adding->footer("EXAMPLE\n    predastore drive add /mnt/d4");
  CLI::App* replacing =
      add_command(*drive, parsed, command, "replace",
                  "Take the drive that is now in the place of a failed one", replace);
  replacing->add_option("PATH", parsed->path, "Where the failed one was")->required();
  CLI::App* removing =
      add_command(*drive, parsed, command, "remove",
                  "Move all shards of a drive to the others, and let it go", remove);
  removing->add_option("PATH", parsed->path, "The drive")->required();
}

}  // namespace predastore::cli
