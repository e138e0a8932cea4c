// The commands that look at the files of a node that is not running.
#include <fmt/format.h>

#include "cli/commands.h"
#include "cli/exit_codes.h"
#include "env/host.h"
#include "env/run_task.h"
#include "node/config/config.h"
#include "node/copies/metadata_copies.h"
#include "shard/checks/fsck.h"

namespace predastore::cli {
namespace {

constexpr std::size_t kProblemsShown = 1000;

void print(const std::string& drive, const shard::FsckReport& report) {
  for (const std::string& note : report.notes) fmt::print("{}: note: {}\n", drive, note);
  for (std::size_t i = 0; i < report.problems.size() && i < kProblemsShown; ++i)
    fmt::print("{}: {}\n", drive, report.problems[i]);
  if (report.problems.size() > kProblemsShown)
    fmt::print("{}: and {} more\n", drive, report.problems.size() - kProblemsShown);
  fmt::print("{}: {} files, {} records, {} shards, {} bytes used, {} live{}; {} problems\n", drive,
             report.file_count, report.record_count, report.shard_count, report.used_bytes,
             report.live_bytes, report.is_index_repaired ? ", index rebuilt" : "",
             report.problems.size());
}

// Where the drives are and how the node calls them.
struct NodeDrives {
  node::Config config;  // with --data, only the data directory and the drives below it
  std::vector<shard::DrivePlace> places;
};

Task<Result<NodeDrives>> find_drives(Environment env, FsckCommand options) {
  NodeDrives found;
  if (!options.config_file.empty()) {
    PREDA_CO_TRY(const std::string text, node::load_text(options.config_file));
    const node::ConfigCheck check = node::check_config(text, options.config_file);
    if (!check.config)
      co_return make_error(ErrorCode::InvalidArgument, check.report(options.config_file));
    found.config = *check.config;
    for (const node::DriveEntry& entry : node::drives_of(*check.config))
      found.places.push_back({entry.directory, entry.place});
    co_return found;
  }
  const std::string drives = options.data_directory + "/drives";
  PREDA_CO_TRY(const auto names, co_await env.files.list(drives));
  if (names.empty()) co_return make_error(ErrorCode::NotFound, "found no drive in " + drives);
  found.config.data_dir = options.data_directory;
  for (const std::string& name : names) {
    found.places.push_back({drives + "/" + name, "drives/" + name});
    found.config.drives.emplace_back().directory = drives + "/" + name;
  }
  co_return found;
}

// Returns the number of problems. Without a configuration, the node may have more drives elsewhere.
std::size_t print_copies(const raft::CopiesReport& report, bool knows_all_drives) {
  for (const std::string& note : report.notes) fmt::print("metadata: {}\n", note);
  for (const std::string& problem : report.problems) fmt::print("metadata: {}\n", problem);
  if (!knows_all_drives) {
    if (!report.missing.empty())
      fmt::print(
          "metadata: note: some drives or copies were not found; use --config to check all\n");
    return report.problems.size();
  }
  for (const std::string& missing : report.missing) fmt::print("metadata: {}\n", missing);
  return report.problems.size() + report.missing.size();
}

Task<Result<std::size_t>> check_drives(Environment env, FsckCommand options) {
  PREDA_CO_TRY(const NodeDrives drives, co_await find_drives(env, options));
  std::vector<shard::PlacedReport> reports;
  std::size_t problems = 0;
  for (const shard::DrivePlace& place : drives.places) {
    shard::FsckOptions drive;
    drive.directory = place.directory;
    drive.open_index = kv::open_rocks;
    drive.repair_index = options.repair_kv;
    const auto report = co_await shard::check_drive(env, std::move(drive));
    reports.push_back({place, std::nullopt});
    if (!report && drives.places.size() == 1) co_return report.error();
    if (!report) {  // the others are looked at all the same
      fmt::print("drive {}: {}\n", place.place, report.error().detail);
      ++problems;
      continue;
    }
    reports.back().drive = report->drive;
    print("drive " + place.place, *report);
    problems += report->problems.size();
  }
  PREDA_CO_TRY(const raft::CopiesReport copies,
               co_await node::verify_metadata_copies(env, drives.config));
  problems += print_copies(copies, !options.config_file.empty());
  node::Config active = drives.config;
  if (!copies.active_directory.empty()) active.data_dir = copies.active_directory;
  PREDA_CO_TRY(const auto identities, co_await shard::check_identities(
                                          env, node::drive_list_of(active), std::move(reports)));
  for (const std::string& problem : identities) fmt::print("{}\n", problem);
  co_return problems + identities.size();
}

}  // namespace

int fsck(const FsckCommand& options) {
  ProductionHost host{2};
  const auto problems = run_until_done(host.loop, check_drives(host.environment(), options));
  if (!problems) {
    const int code = problems.error().code == ErrorCode::NotFound          ? kExitNotFound
                     : problems.error().code == ErrorCode::InvalidArgument ? kExitConfig
                                                                           : kExitFailed;
    return fail(code, problems.error().detail +
                          ". Check that the node is stopped, and that --data is its data directory "
                          "or --config its configuration file");
  }
  return *problems == 0 ? kExitOk : kExitFailed;
}

int inspect(const std::string& file) {
  ProductionHost host{2};
  const auto text = run_until_done(host.loop, shard::describe_file(host.environment(), file));
  if (!text) {
    const int code = text.error().code == ErrorCode::NotFound ? kExitNotFound : kExitFailed;
    return fail(code, text.error().detail);
  }
  fmt::print("{}", *text);
  return kExitOk;
}

}  // namespace predastore::cli
