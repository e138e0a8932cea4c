#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/lifetime.h"
#include "cli/cluster/past_time.h"
#include "cli/import/import_commands.h"
#include "cli/import/import_output.h"
#include "cli/import/source_options.h"
#include "cli/standby/standby_output.h"

namespace predastore::cli {
namespace {

constexpr Duration kStandbyFailureMax = 1min;  // of a command that waits

Result<std::uint64_t> parse_keep_deleted(const std::string& text) {
  const auto duration = parse_lifetime(text);
  if (duration && *duration > 0s) return static_cast<std::uint64_t>(*duration / 1s);
  return make_error(ErrorCode::InvalidArgument,
                    "--keep-deleted must be a positive duration, such as 12h or 30d");
}

CommandResult<void> print_standby(const ImportClient& client, const api::StandbyStatus& status,
                                  std::string_view advice = {}) {
  print_result(client.is_json(), status,
               standby_status_text(status) + (advice.empty() ? "" : fmt::format("\n{}\n", advice)));
  return {};
}

// Polls until `is_done`, or until the standby has reported failures for a minute.
CommandResult<api::StandbyStatus> poll_standby(ImportClient& client, api::StandbyStatus status,
                                               const auto& is_done, const auto& failure_of) {
  const Instant since = client.now();
  Instant healthy_at = since;
  for (ProgressLine progress; !is_done(status);) {
    const std::string failure = failure_of(status);
    if (failure.empty()) healthy_at = client.now();
    if (client.now() - healthy_at > kStandbyFailureMax)
      return CommandError{
          kExitFailed, failure + "\nThe cluster keeps retrying; see `predastore standby status`"};
    progress.show(standby_progress_text(status), client.now());
    client.pause_polling(since);
    PREDA_TRY(status, client.call(api::kGetStandby));
  }
  return status;
}

bool is_running(const api::StandbyStatus& status) {
  return status.state == "copying" || status.state == "following" || status.state == "failing";
}

CommandResult<void> wait_until_complete(ImportClient& client, const api::StandbyStatus& before) {
  // Also ends the idle pause between a standby's listings. A failure only prolongs the wait.
  if (!before.feed) (void)client.call(api::kChangeImports, {"wake"});
  const auto is_complete = [&before](const api::StandbyStatus& status) {
    return status.complete_until_ms.value_or(0) >= before.time_ms;
  };
  const auto is_done = [&is_complete](const api::StandbyStatus& status) {
    return is_complete(status) || (!is_running(status) && status.state != "resuming");
  };
  PREDA_TRY(const auto after, poll_standby(client, before, is_done, standby_failure_text));
  PREDA_CHECK(print_standby(client, after));
  if (is_complete(after)) return {};
  if (after.source_rolled_back)
    return CommandError{kExitFailed, "the copy cannot catch up: " + printable(after.pause_reason)};
  if (after.state == "paused" || after.state == "rewinding")
    return CommandError{
        kExitFailed,
        "the copy cannot catch up, because the standby is paused. Run `predastore standby resume`"};
  return CommandError{kExitFailed, "the copy cannot catch up, because it does not follow a source"};
}

// Waits while the standby is in the state `pending`. Another operator may replace the request.
CommandResult<api::StandbyStatus> wait_for_operation(ImportClient& client,
                                                     api::StandbyStatus status,
                                                     std::string_view pending) {
  return poll_standby(
      client, std::move(status), [pending](const auto& now) { return now.state != pending; },
      [](const auto& now) { return printable(now.error); });
}

CommandResult<void> report_operation(const ImportClient& client, const api::StandbyStatus& status,
                                     bool has_succeeded, std::string_view advice) {
  if (has_succeeded) return print_standby(client, status, advice);
  PREDA_CHECK(print_standby(client, status));
  return CommandError{kExitFailed, "the request was not completed; the status shows the reason"};
}

// Does not ask to confirm a request that cannot succeed.
CommandResult<api::StandbyStatus> fetch_active_standby(ImportClient& client) {
  PREDA_TRY(api::StandbyStatus status, client.call(api::kGetStandby));
  if (status.state != "none" && !status.demoted_ms && !status.ended_ms) return status;
  return CommandError{kExitFailed,
                      "this cluster is not a standby; see `predastore standby status`"};
}

CommandResult<void> standby_start(ImportClient& client, const SourceOptions& source,
                                  api::StartStandby request, bool waits) {
  request.buckets = source.buckets;
  PREDA_TRY(request.source, load_import_source(source));
  PREDA_TRY(const api::StandbyStatus status, client.call(api::kStartStandby, {}, request));
  if (waits) return wait_until_complete(client, status);
  return print_standby(client, status,
                       "To watch the copy, run `predastore standby status --wait`.");
}

CommandResult<void> standby_status(ImportClient& client, bool waits) {
  PREDA_TRY(const api::StandbyStatus status, client.call(api::kGetStandby));
  if (waits) return wait_until_complete(client, status);
  PREDA_CHECK(print_standby(client, status));
  if (status.demoted_ms) return CommandError{kExitDegraded, "this cluster is demoted"};
  if (status.degraded)
    return CommandError{kExitDegraded, "this standby is not a current copy of its source"};
  if (std::ranges::any_of(status.standbys, &api::StandbyContact::source_rolled_back))
    return CommandError{
        kExitDegraded,
        "this cluster was restored to an earlier state, and a standby may have the only copy of "
        "newer data. To bring that data back, demote this cluster and run `predastore standby "
        "promote --diverged` at the standby. To follow this cluster, run `predastore standby "
        "resume` there"};
  if (std::ranges::none_of(status.standbys, &api::StandbyContact::degraded)) return {};
  return CommandError{kExitDegraded,
                      "a standby of this cluster has stopped. Check it, or run `predastore standby "
                      "forget ID` if it no longer exists"};
}

CommandResult<void> standby_forget(ImportClient& client, const std::string& id) {
  PREDA_TRY(const api::StandbyStatus status, client.call(api::kForgetStandby, {id}));
  return print_standby(client, status,
                       "The standby's key stays valid until you run `predastore key rm`.");
}

CommandResult<void> standby_set(ImportClient& client, std::optional<std::uint64_t> keep_seconds,
                                const api::StandbyLimits& limits, bool is_confirmed) {
  const bool changes_limits = limits.bytes_per_second || limits.requests_per_node;
  if (!keep_seconds && !changes_limits)
    return CommandError{kExitUsage, "specify --rate, --requests or --keep-deleted"};
  PREDA_TRY(api::StandbyStatus status, fetch_active_standby(client));
  if (keep_seconds && *keep_seconds < status.keep_deleted_seconds && !is_confirmed)
    return CommandError{kExitUsage,
                        "a shorter --keep-deleted permanently deletes older retained versions, and "
                        "limits how far you can rewind. Confirm with --yes"};
  if (keep_seconds) {
    PREDA_TRY(status, client.call(api::kSetStandbyRetention, {}, {keep_seconds}));
  }
  if (changes_limits) {
    PREDA_TRY(status, client.call(api::kSetStandbyLimits, {}, limits));
  }
  return print_standby(client, status);
}

CommandResult<void> standby_pause(ImportClient& client) {
  PREDA_TRY(const api::StandbyStatus status, client.call(api::kPauseStandby));
  return print_standby(client, status, "To follow again, run `predastore standby resume`.");
}

CommandResult<void> standby_resume(ImportClient& client, bool compares_listings) {
  PREDA_TRY(const api::StandbyStatus before,
            client.call(compares_listings ? api::kResyncStandby : api::kResumeStandby));
  PREDA_TRY(const api::StandbyStatus after, wait_for_operation(client, before, "resuming"));
  return report_operation(client, after, is_running(after), {});
}

CommandResult<void> standby_rewind(ImportClient& client, const api::RewindStandby& request) {
  PREDA_TRY(const api::StandbyStatus before, client.call(api::kRewindStandby, {}, request));
  PREDA_TRY(const api::StandbyStatus after, wait_for_operation(client, before, "rewinding"));
  return report_operation(
      client, after, after.state == "paused" && after.rewound_to_ms == before.rewound_to_ms,
      "Check the data. Then rewind to another time, run `predastore standby promote` to keep this\n"
      "state, or run `predastore standby resume` to follow the source again.");
}

CommandResult<void> standby_demote(ImportClient& client, bool is_confirmed) {
  PREDA_TRY(const api::StandbyStatus status,
            client.call(is_confirmed ? api::kDemoteStandby : api::kGetStandby));
  if (status.demoted_ms) return print_standby(client, status);
  if (status.state != "none" && !status.ended_ms)
    return CommandError{kExitFailed, "this cluster is a standby. Run the command at its source"};
  return CommandError{kExitUsage, demotion_preview(status)};
}

CommandResult<api::StandbyStatus> preview_promotion(ImportClient& client,
                                                    api::PromoteStandby request) {
  request.dry_run = true;
  return client.call(api::kPromoteStandby, {}, request);
}

// The cluster waits only for some seconds for the last writes of a demoted source.
CommandResult<api::StandbyStatus> send_promotion(ImportClient& client,
                                                 const api::PromoteStandby& request) {
  auto sent = client.call(api::kPromoteStandby, {}, request);
  if (sent || sent.error().code != kExitFailed) return sent;
  const auto seen = preview_promotion(client, request);
  if (!seen || (seen->source_role != "draining" && seen->source_role != "demoted")) return sent;
  const auto is_done = [&seen](const api::StandbyStatus& status) {
    return !is_running(status) || status.complete_until_ms >= seen->time_ms;
  };
  PREDA_CHECK(poll_standby(client, *seen, is_done, standby_failure_text));
  return client.call(api::kPromoteStandby, {}, request);
}

CommandResult<void> standby_promote(ImportClient& client, const api::PromoteStandby& request,
                                    bool is_confirmed) {
  if (!is_confirmed) {
    PREDA_TRY(const api::StandbyStatus status, preview_promotion(client, request));
    return CommandError{kExitUsage, promotion_preview(status, request)};
  }
  PREDA_TRY(const auto before, send_promotion(client, request));
  if (before.state != "promoting" && !before.source_role)
    return print_standby(client, before, "The cluster is not demoted, and accepts writes.");
  if (before.state == "promoted" && before.source_role == "unknown")
    return print_standby(client, before, "The cluster is already promoted, and accepts writes.");
  PREDA_TRY(api::StandbyStatus after, wait_for_operation(client, before, "promoting"));
  after.source_role = before.source_role;
  return report_operation(client, after, after.state == "promoted", promotion_advice(after));
}

CommandResult<void> standby_stop(ImportClient& client, bool is_confirmed) {
  PREDA_TRY(const api::StandbyStatus status,
            is_confirmed ? client.call(api::kGetStandby) : fetch_active_standby(client));
  const char* effect =
      status.state == "promoting"
          ? "The promotion has started, so the source's users and keys may keep their permissions."
          : "A stop removes the copied users, keys, bucket policies and bucket ACLs.";
  if (!is_confirmed && status.rewound_to_ms && status.state == "paused")
    return CommandError{kExitFailed,
                        "a rewound standby cannot be stopped. Run `predastore standby promote` or "
                        "`predastore standby resume`"};
  if (!is_confirmed)
    return CommandError{
        kExitUsage,
        fmt::format(
            "this permanently stops following {}; a new standby must copy everything again.\n{}\n"
            "For a failover, use `predastore standby promote`. Otherwise confirm with --yes",
            printable(status.endpoint), effect)};
  PREDA_TRY(const api::StandbyStatus before, client.call(api::kStopStandby));
  PREDA_TRY(const api::StandbyStatus after, wait_for_operation(client, before, "stopping"));
  return report_operation(
      client, after, after.state == "stopped",
      fmt::format("The buckets keep their objects, and accept writes.\n{}", effect));
}

void add_standby_settings(Command& command, std::optional<std::uint64_t>& keep_seconds,
                          api::StandbyLimits& limits) {
  command.parsed("--keep-deleted", keep_seconds, parse_keep_deleted,
                 "Keep versions that the source deletes or replaces for this duration (initially "
                 "30d)");
  command.parsed("--rate", limits.bytes_per_second, parse_source_rate,
                 "Limit reads from the source to this many bytes per second, such as 100MiB; 0 "
                 "removes the limit");
  command
      .option("--requests", limits.requests_per_node,
              "Limit each node to this many concurrent requests")
      .range(1, 256);
}

Option add_time_options(Command& command, auto& request) {
  command.flag("--force", request.force,
               "Accept an incomplete copy, grants that are newer than its objects, or the loss of "
               "the other site's writes");
  // An empty value must be an error, and not a promotion without a rewind.
  return add_past_time_option(command, "--to", request.to,
                              "Return to the source's state at this time");
}

void add_standby_start(Command& group) {
  constexpr const char* kWaitHelp =
      "Wait until the copy is complete up to the start of this command. Exit with 1 if "
      "the standby is paused or keeps failing";
  ImportCommand start{group, "start", "Copy another cluster, and follow its changes"};
  auto& source = start.state<SourceOptions>();
  auto& request = start.state<api::StartStandby>();
  add_source_options(start, source, "Source buckets (default: all, including future ones)");
  start
      .flag("--all-buckets", request.all_buckets,
            "Extend a standby of named buckets to all buckets")
      .excludes("BUCKET");
  start.flag("--no-identities", request.identities, "Do not copy users, keys, roles and policies",
             false);
  start
      .flag("--identities", request.identities,
            "Extend a standby that was started with --no-identities")
      .excludes("--no-identities");
  add_standby_settings(start, request.keep_deleted_seconds, request.limits);
  start.flag("--yes", request.accept_divergence,
             "Confirm that the source may lack versions of this demoted cluster");
  start.runs(standby_start, source, request, start.flag("--wait", kWaitHelp));
  start.footer(
      "Creates missing buckets; existing ones must be empty. Until `standby promote`, clients\n"
      "can read them but cannot write. Repeat the command to replace the URL, the CA and the\n"
      "credentials, or to add buckets.\nA demoted cluster keeps its data, and copies only the "
      "differences from the promoted site.");

  ImportCommand status{group, "status", "Show the time up to which the copy is complete"};
  status.runs(standby_status, status.flag("--wait", kWaitHelp));
  status.footer("At a source, lists its standbys. Exits with 10 if a standby has stopped or lags.");
}

void add_standby_controls(Command& group) {
  ImportCommand set{group, "set", "Change the limits, or how long deleted versions stay"};
  auto& keep_seconds = set.state<std::optional<std::uint64_t>>();
  auto& limits = set.state<api::StandbyLimits>();
  add_standby_settings(set, keep_seconds, limits);
  set.runs(standby_set, keep_seconds, limits,
           set.flag("--yes", "Confirm a shorter --keep-deleted"));

  ImportCommand{group, "pause", "Pause applying the source's changes"}.runs(standby_pause);
  ImportCommand resume{group, "resume", "Resume following the source after a pause or a rewind"};
  resume.runs(
      standby_resume,
      resume.flag("--compare", "Also compare all listings, tags and locks, and copy what differs"));
  resume.footer(
      "If the source was restored to an earlier state, the versions that it lacks are retained.");

  ImportCommand rewind{group, "rewind", "Pause, and return the copy to an earlier time"};
  auto& request = rewind.state<api::RewindStandby>();
  rewind.runs(standby_rewind, request);
  add_time_options(rewind, request).required();
  rewind.footer(
      "Needs no source, and deletes nothing: you can repeat it with an earlier or a later time.");
}

void add_standby_endings(Command& group) {
  ImportCommand demote{group, "demote",
                       "At the source, reject writes so that a standby can take over"};
  demote.runs(standby_demote, demote.flag("--yes", "Confirm the demotion"));
  demote.footer("Until a standby is promoted, `standby promote` at this cluster undoes it.");

  ImportCommand promote{group, "promote", "Take over from the source, and accept writes"};
  auto& request = promote.state<api::PromoteStandby>();
  add_time_options(promote, request);
  promote.flag("--latest", request.no_undelete,
               "Keep the changes that have arrived after the complete time. The source may never "
               "have had that state");
  promote.flag("--diverged", request.diverged,
               "Take over from a source that was restored to an earlier state, to bring the newer "
               "data back");
  promote.runs(standby_promote, request,
               promote.flag("--yes", "Confirm the promotion, which cannot be undone"));
  promote.footer(
      "Needs no source. Applies the source's lifecycle rules, default retention and quota, and\n"
      "erases its credentials. The cluster continues if the command is interrupted.\n"
      "Each bucket returns to its complete time. Later arrivals become retained versions.");

  ImportCommand stop{group, "stop",
                     "End the standby without taking over, and keep the copied objects"};
  stop.runs(standby_stop, stop.flag("--yes", "Confirm the end, which cannot be undone"));

  ImportCommand forget{group, "forget", "At the source, stop monitoring a standby that is gone"};
  forget.runs(standby_forget, forget.argument("ID", "The standby's id in `standby status`"));
}

}  // namespace

void add_standby_commands(Command& root) {
  Command group = root.group("standby", "Keep a copy of another site, and fail over to it");
  add_standby_start(group);
  add_standby_reports(group);
  add_standby_controls(group);
  add_standby_endings(group);
  add_retention_commands(group);
  group.footer(
      "Run these commands, except `demote` and `forget`, on the cluster that holds the copy.\n\n"
      "EXAMPLES\n"
      "  With PREDASTORE_SOURCE_ACCESS_KEY and PREDASTORE_SOURCE_SECRET_KEY set:\n"
      "    predastore standby start https://s3.example.org:9000 --keep-deleted 14d\n"
      "    predastore standby status --wait\n"
      "    predastore standby problems\n"
      "    predastore standby verify photos --level bytes\n"
      "    predastore standby set --rate 50MiB\n"
      "  Inspect the state before an attack or a mistake:\n"
      "    predastore standby pause\n"
      "    predastore standby rewind --to 2026-01-31T12:00:00Z\n"
      "    predastore standby resume\n"
      "  At the source, before a planned promotion:\n"
      "    predastore standby demote --yes\n"
      "  After the demotion or the loss of the source:\n"
      "    predastore standby promote --yes\n"
      "  End a standby that you no longer need:\n"
      "    predastore standby stop --yes\n"
      "  At the source, after the loss of a standby:\n"
      "    predastore standby forget 5f0c9a7e41d2b8366c1e0f4a9b7d2c85\n\n"
      "SEE ALSO\n"
      "  predastore import, predastore status");
}

}  // namespace predastore::cli
