#include "cli/recovery/drive_restore_command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <utility>

#include "backup/notes.h"
#include "base/shell_word.h"
#include "cli/cluster/answer_fields.h"
#include "cli/commands.h"
#include "cli/counted.h"
#include "cli/exit_codes.h"
#include "cli/recovery/key_search.h"
#include "cli/recovery/offline_node.h"
#include "cli/recovery/server_user.h"
#include "cli/recovery/source_output.h"
#include "cli/terminal.h"
#include "drives/new_drive.h"
#include "env/run_task.h"
#include "journal/restore/drive_restore.h"
#include "journal/restore/recorded_members.h"
#include "kv/kv.h"
#include "procedures/recovery/replica_steps.h"

namespace predastore::cli {
namespace {

void print_plan(const journal::VerifiedPlan& verified) {
  const backup::BackupCheck& checkpoint = verified.checkpoint;
  const journal::RestorePlan& plan = verified.plan;
  print_field("history", std::to_string(plan.chain.end().history.value()));
  print_field("checkpoint",
              fmt::format("{} UTC, entry {}, with the {} of that time ({})",
                          time_text(static_cast<std::int64_t>(checkpoint.head.made_ms)),
                          checkpoint.head.index, counted(checkpoint.object_count, "object"),
                          size_text(checkpoint.size_bytes)));
  print_field("journal", plan.chain.segments.empty()
                             ? "no later entries"
                             : fmt::format("entries {} to {}, with the later changes",
                                           checkpoint.head.index + 1, plan.last_index));
  print_field("recovery point",
              fmt::format("{} UTC, the time of entry {}", time_text(verified.recovery_point_ms),
                          plan.last_index));
  for (const std::string& warning : plan.warnings) print_field("warning", warning);
  for (const std::string& history : plan.other_histories) print_field("note", history);
}

// A new file system belongs to root. Root does not change the owner itself, because the server's
// user can put any directory in the configuration.
Result<void> check_data_access(const std::string& directory) {
  if (::access(directory.c_str(), W_OK) == 0 || errno != EACCES) return {};
  return make_error(ErrorCode::Io,
                    fmt::format("user {0} cannot write to {2}. If it is a new disk, run `chown "
                                "{0}:{1} {2}`, and repeat the command",
                                ::getuid(), ::getgid(), shell_word(directory)));
}

class DriveRestoreCommand {
 public:
  DriveRestoreCommand(ProductionHost& host, const node::Config& config,
                      const DriveRestoreOptions& options)
      : env_(host.environment()),
        config_(config),
        options_(options),
        node_(host, config, options) {}

  Task<Result<void>> run() {
    const Result<void> result = co_await verify_and_restore();
    co_await node_.close();
    co_return result;
  }

 private:
  Task<Result<void>> verify_and_restore() {
    if (!options_.is_dry_run) {
      PREDA_CO_CHECK(drives::check_fstab(config_.data_dir));
    }
    PREDA_CO_TRY(const journal::Sources sources, co_await node_.open());
    const journal::DriveScan& scan = sources.scan;
    if (scan.unreached) co_return *scan.unreached;
    if (!options_.are_sources_shown) print_sources(sources);
    journal::PieceReader reader{env_.clock, config_.cluster_id, node_.fragments(),
                                std::bind_front(&OfflineNode::unwrap, &node_)};
    journal::DriveRestore restore{env_, reader,
                                  std::bind_front(&DriveRestoreCommand::show_progress, this)};
    journal::RestoreTarget target{.until = options_.until};
    if (options_.history) target.history = journal::HistoryId{*options_.history};
    start_stage("verifying");
    Result<journal::VerifiedPlan> verified = co_await restore.verify(scan.catalog, target);
    if (options_.is_dry_run) {
      const std::size_t skipped = co_await reader.verify_all(&scan.catalog);
      if (skipped > 0)
        print_field(
            "warning",
            fmt::format(
                "{} journal files were not verified, because their node or drive did not respond",
                skipped));
    }
    for (const auto& [drive, files] : reader.damaged_files())
      print_field("warning", fmt::format("{} has {} unreadable journal files",
                                         scan.drives.at(drive), files.size()));
    if (!verified) co_return verified.error();
    if (sources.local.replica && !options_.until && !options_.history)
      journal::extend_by_log(*verified, sources.local.replica->tail);
    PREDA_CO_CHECK(
        journal::check_members_searched(verified->nodes, node_.searched(), options_.lost_nodes));
    print_plan(*verified);
    PREDA_CO_CHECK(print_key_count(verified->keys.needed_keys(), scan, config_, options_));
    if (options_.is_dry_run) co_return Result<void>{};
    PREDA_CO_CHECK(journal::check_replaceable(sources, verified->plan.last_index,
                                              options_.history.has_value()));
    if (!options_.is_confirmed) co_return Result<void>{};
    co_return co_await replace(&restore, *verified, journal::groups_of(sources));
  }

  Task<Result<void>> replace(journal::DriveRestore* restore, journal::VerifiedPlan verified,
                             std::vector<std::uint64_t> old_groups) {
    start_stage("restoring");
    PREDA_CO_CHECK(become_server_user(config_));
    PREDA_CO_CHECK(check_data_access(config_.data_dir));
    auto replacement =
        procedures::replace_by_journal(env_, config_, kv::open_rocks, restore, std::move(verified),
                                       std::move(old_groups), print_set_aside);
    PREDA_CO_TRY(const std::uint64_t object_count, co_await std::move(replacement));
    print_field("restored", counted(object_count, "object"));
    co_return Result<void>{};
  }

  void start_stage(const char* name) {
    stage_ = name;
    shown_at_ = env_.clock.now();
  }

  void show_progress(std::uint64_t done_bytes, std::uint64_t total_bytes) {
    if (done_bytes < total_bytes && env_.clock.now() < shown_at_ + 2s) return;
    shown_at_ = env_.clock.now();
    fmt::print(stderr, "{:<15} {} of {}\n", stage_, size_text(done_bytes), size_text(total_bytes));
  }

  Environment env_;
  const node::Config& config_;
  const DriveRestoreOptions& options_;
  OfflineNode node_;
  const char* stage_ = "";
  Instant shown_at_{};
};

}  // namespace

int restore_from_drives(const node::Config& config, const DriveRestoreOptions& options) {
  ProductionHost host{2};
  DriveRestoreCommand command{host, config, options};
  const Result<void> result = run_until_done(host.loop, command.run());
  if (!result) return fail(exit_code_for(result.error().code), result.error().detail);
  if (options.is_dry_run) {
    if (!options.are_sources_shown) fmt::print("dry run: nothing was changed\n");
    return kExitOk;
  }
  print_voter_change(config);
  if (!options.is_confirmed)
    return fail(kExitUsage,
                "nothing was changed. A restore loses the changes after the recovery point; to "
                "accept that, repeat the command with --yes");
  fmt::print(
      "{}`predastore status` shows the progress, and any master key that is missing.\n"
      "All temporary credentials are invalid.\n{}{}",
      kAfterRecovery, backup::kPausedWork, backup::kRevertedProtections);
  return kExitOk;
}

}  // namespace predastore::cli
