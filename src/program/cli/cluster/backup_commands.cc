#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>

#include "admin/api/metadata.h"
#include "backup/notes.h"
#include "backup/restore.h"
#include "cli/cluster/admin_client.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_command.h"
#include "cli/counted.h"
#include "cli/kms/backup_keys.h"
#include "cli/recovery/offline_node.h"
#include "cli/recovery/server_user.h"
#include "cli/recovery/source_output.h"
#include "drives/copies/metadata_copies.h"
#include "env/host.h"
#include "env/run_task.h"
#include "kv/kv.h"
#include "node/local_node.h"

namespace predastore::cli {

namespace {

constexpr const char* kBackupNeedsExport =
    "A backup alone cannot restore the access keys. In case the nodes and their drives lose the "
    "sealing key, run `predastore kms export FILE`, and keep that file elsewhere.\n";

struct RestoreArguments : DriveRestoreOptions {
  std::string file;
  std::string config_file;
  bool is_from_drives = false;
};

struct ScheduleArguments {
  api::SetBackupSchedule schedule;
  std::string key_file;
  std::string ca_file;
  bool is_off = false;
};

std::string summary_of(const backup::BackupCheck& backup) {
  std::string history;
  if (backup.noncurrent_versions > 0 || backup.delete_markers > 0)
    history = fmt::format("{}, {}, ", counted(backup.noncurrent_versions, "noncurrent version"),
                          counted(backup.delete_markers, "delete marker"));
  return fmt::format("{}, {}{} records, {}; created at {} UTC, feature level {}, build {}",
                     counted(backup.object_count, "object"), history, backup.record_count,
                     size_text(static_cast<double>(backup.size_bytes)),
                     time_text(static_cast<std::int64_t>(backup.head.made_ms)),
                     static_cast<std::uint32_t>(backup.head.level), backup.head.build);
}

// The download would report these local errors as a failure of every node.
Result<void> check_backup_destination(const std::string& file) {
  std::error_code error;
  if (file == "-" || std::filesystem::is_directory(file, error))
    return make_error(ErrorCode::InvalidArgument,
                      "specify a file, not a directory or standard output");
  const std::filesystem::path directory = std::filesystem::path{file}.parent_path() / ".";
  if (::access(directory.c_str(), W_OK) == 0) return {};
  return make_error(ErrorCode::Io, std::generic_category().message(errno));
}

// What was written is read again: a backup that cannot be restored is none.
int write_backup(const ClusterChoice& cluster, const std::string& file) {
  const auto writable = check_backup_destination(file);
  if (!writable)
    return fail(kExitFailed,
                fmt::format("cannot write the backup to {}: {}", file, writable.error().detail));
  PREDA_TRY_EXIT(kExitConfig, const auto config,
                 config_of_cluster(cluster.config_file, cluster.directory));
  ProductionHost host{2};
  const auto fetched = download_admin(host, config, std::string{api::kGetBackup.path}, file);
  if (!fetched) return fail(exit_code_for(fetched.error().code), fetched.error().detail);
  FileSystem* files = &host.files;
  const auto checked = run_until_done(host.loop, backup::check_backup(files, file));
  if (!checked) return fail(kExitFailed, file + ": " + checked.error().detail);
  const char* secrets =
      checked->has_plaintext_secrets
          ? "The backup contains S3 secret keys."
          : "The backup's secrets are sealed, but its names and small objects are not.";
  fmt::print("{}: {}\n{}{} Store it securely.\n", file, summary_of(*checked),
             needed_keys_text(*checked), secrets);
  if (!checked->has_plaintext_secrets) fmt::print("{}", kBackupNeedsExport);
  return kExitOk;
}

// Copies of what was there before are old from then on.
Task<Result<backup::BackupCheck>> restore_here(Environment env, node::Config config,
                                               std::string path, std::uint64_t last_history) {
  // The server's user may have no permission to open the backup.
  PREDA_CO_TRY(auto file, co_await env.files.open(std::move(path), FileMode{}));
  PREDA_CO_CHECK(become_server_user(config));
  PREDA_CO_TRY(const auto copies, co_await drives::ReplacedCopies::open(env, config));
  auto restored = co_await backup::restore_metadata(env, node::local_node(config), std::move(file),
                                                    kv::open_rocks, last_history);
  if (restored) {
    const Result<void> taken = co_await copies->take_as_newest(config.data_dir);
    if (!taken) restored = taken.error();
  }
  co_await copies->close();
  co_return std::move(restored);
}

// Names a source that is newer than the backup, and returns the last history of the journal.
std::uint64_t compare_backup(ProductionHost& host, const node::Config& config,
                             const backup::BackupHead& head) {
  DriveRestoreOptions search;
  search.is_dry_run = true;
  search.waits_for_nodes = false;
  const Result<journal::Sources> sources = inspect_sources(host, config, search);
  const WallTime now = host.environment().clock.wall_now();
  if (!sources) {
    print_field("warning", "failed to look for newer metadata: " + sources.error().detail);
    return journal::last_history({}, now);
  }
  for (const std::string& warning : sources->scan.warnings) print_field("warning", warning);
  const std::string newer = journal::find_newer(*sources, {.index = head.index, .term = head.term});
  if (!newer.empty())
    print_field("warning",
                fmt::format("this backup is older than {}. `predastore recover` loses less. "
                            "After this restore, only `meta restore --from-drives --history {}` "
                            "can return the journal's "
                            "changes, and only while the sweep is off",
                            newer, sources->scan.catalog.newest_history().value()));
  return journal::last_history(sources->scan.catalog, now);
}

int run_restore(const RestoreArguments& parsed) {
  if (parsed.file.empty() != parsed.is_from_drives)
    return fail(kExitUsage, "specify either --from-drives or the FILE of a backup");
  PREDA_TRY_EXIT(kExitNotFound, const auto text, node::load_text(parsed.config_file));
  node::ConfigCheck check = node::check_config(text, parsed.config_file);
  if (!check.config) {
    fmt::print(stderr, "{}\n", check.report(parsed.config_file));
    return kExitConfig;
  }
  if (parsed.is_from_drives) return restore_from_drives(*check.config, parsed);
  const std::string keyring = node::keyring_path_of(*check.config);
  ProductionHost host{2};
  FileSystem* files = &host.files;
  const auto checked = run_until_done(host.loop, backup::check_backup(files, parsed.file));
  if (!checked) return fail(exit_code_for(checked.error().code), checked.error().detail);
  std::uint64_t last_history = 0;
  if (checked->head.cluster == check.config->cluster_id)
    last_history = compare_backup(host, *check.config, checked->head);
  std::string needed_keys = needed_keys_text(*checked, keyring);
  if (!checked->has_plaintext_secrets)
    needed_keys +=
        "The access keys need the sealing key. If no node or drive has it, S3 requests get 503 "
        "after the restore, and `predastore status` shows the remedy.\n";
  if (parsed.is_dry_run || !parsed.is_confirmed) {
    fmt::print("{}: {}\n{}", parsed.file, summary_of(*checked), needed_keys);
    if (parsed.is_dry_run) return kExitOk;
    return fail(
        kExitUsage,
        "a restore resets the cluster's metadata to this backup, and objects written since then "
        "become inaccessible. Read docs/guides/metadata.md, then repeat the command with --yes");
  }
  const auto restored = run_until_done(
      host.loop, restore_here(host.environment(), *check.config, parsed.file, last_history));
  if (!restored) return fail(exit_code_for(restored.error().code), restored.error().detail);
  fmt::print(
      "restored: {}\n"
      "next: start all nodes. The other nodes need empty metadata directories. The leader assigns "
      "votes automatically; check with `predastore meta ls`.\n"
      "`status` reports data written after the backup; `heal lost` lists objects deleted after "
      "it.\n"
      "Users and policies are those of the backup, and all temporary credentials are invalid.\n"
      "{}{}{}",
      summary_of(*restored), backup::kPausedWork, backup::kRevertedProtections, needed_keys);
  return kExitOk;
}

void print_schedule(const api::BackupState& state) {
  if (!state.schedule) {
    fmt::print("no backups are scheduled\n");
    return;
  }
  const api::BackupSchedule& plan = *state.schedule;
  fmt::print("every {} h to {}/{}/{}, the newest {} are kept\n", plan.every_hours, plan.endpoint,
             plan.bucket, plan.prefix, plan.keep);
  const api::LastBackup& last = state.last;
  if (last.made_ms != 0) {
    fmt::print("last: {}  {}  {}\n", time_text(static_cast<std::int64_t>(last.made_ms)),
               size_text(last.bytes), last.key);
  } else if (last.problem.empty()) {
    fmt::print(
        "the first backup is pending, so the target is not verified yet. To see the result, run "
        "`predastore meta schedule` without --endpoint in a minute\n");
  }
  if (!last.problem.empty()) fmt::print("the last attempt failed: {}\n", last.problem);
  fmt::print("{}", kBackupNeedsExport);
}

int run_schedule(const ClusterChoice& cluster, const ScheduleArguments& parsed) {
  api::SetBackupSchedule request = parsed.schedule;
  if (parsed.is_off) return call_cluster(cluster, api::kEndSchedule).print(cluster, print_schedule);
  if (request.endpoint.empty())
    return call_cluster(cluster, api::kGetSchedule).print(cluster, print_schedule);
  if (request.bucket.empty() || parsed.key_file.empty())
    return fail(kExitUsage, "--endpoint needs --bucket and --key-file");
  PREDA_TRY_EXIT(kExitConfig, const auto key, node::load_root_key(parsed.key_file));
  request.access_key_id = key.access_key_id;
  request.secret_access_key = key.secret_access_key;
  if (!parsed.ca_file.empty()) {
    PREDA_TRY_EXIT(kExitNotFound, request.ca_pem, node::load_text(parsed.ca_file));
  }
  return call_cluster(cluster, api::kSetSchedule, {}, request).print(cluster, print_schedule);
}

void add_restore(Command& meta) {
  Command restore = meta.command(
      "restore",
      "Restore the metadata from the data drives or a backup after all replicas were lost");
  auto& options = restore.state<RestoreArguments>();
  restore.runs(run_restore, options);
  restore.option("FILE", options.file, "Restore this backup");
  restore.flag("--from-drives", options.is_from_drives,
               "Restore the checkpoint and journal on the data drives");
  restore
      .option("--config", options.config_file,
              "Restore on the stopped node with this configuration file")
      .required();
  restore.flag("--yes", options.is_confirmed, "Confirm the restore; otherwise only verify");
  restore.flag("--dry-run", options.is_dry_run,
               "Verify and change nothing; the cluster may be running");
  restore.option("--until", options.until, "Stop before the log entry with this index");
  restore
      .option("--without-node", options.lost_nodes,
              "Proceed although this node is permanently lost")
      .comma_separated();
  restore.option("--drive", options.further_drives,
                 "Also read this drive of a node that cannot run");
  restore
      .option("--keyring", options.keyring_file,
              "Also look for the master key in this keyring or export")
      .existing_file();
  restore.option("--history", options.history,
                 "Restore this history, even if another history or a replica is newer");
  for (const char* name : {"--until", "--without-node", "--drive", "--keyring", "--history"})
    restore[name].needs("--from-drives");
}

void add_schedule(Command& meta) {
  ClusterCommand set{meta, "schedule", "Show or set the schedule for backups to another S3 store"};
  auto& given = set.state<ScheduleArguments>();
  set.runs(run_schedule, given);
  api::SetBackupSchedule& request = given.schedule;
  set.option("--endpoint", request.endpoint, "Send backups to the S3 store at this URL");
  set.option("--bucket", request.bucket, "Store backups in this bucket");
  set.option("--prefix", request.prefix, "Add this prefix to the object keys, such as predastore/");
  set.option("--region", request.region, "Sign requests for this region").shows_default();
  set.option("--key-file", given.key_file,
             "Read access_key_id and secret_access_key from this TOML file");
  set.option("--ca-file,--ca", given.ca_file, "Trust the CA in this PEM file for HTTPS");
  set.option("--every-hours", request.every_hours, "Set the interval between backups")
      .range(1, 24 * 365)
      .shows_default();
  set.option("--keep", request.keep, "Retain this many backups").range(1, 500).shows_default();
  for (const char* name :
       {"--bucket", "--prefix", "--region", "--key-file", "--ca-file", "--every-hours", "--keep"})
    set[name].needs("--endpoint");
  set.flag("--off", given.is_off, "Disable scheduled backups");
}

}  // namespace

void add_backup_commands(Command& meta) {
  ClusterCommand save{meta, "backup", "Write a consistent backup of the metadata to a file"};
  save.runs(write_backup, save.argument("FILE", "File to create or replace"));
  add_restore(meta);
  add_schedule(meta);
}

}  // namespace predastore::cli
