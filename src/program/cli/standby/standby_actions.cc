#include "cli/standby/standby_actions.h"

#include <fmt/format.h>

#include <cstdint>
#include <string_view>
#include <utility>

#include "base/lifetime.h"
#include "cli/import/import_output.h"
#include "cli/import/source_options.h"
#include "cli/standby/standby_output.h"

namespace predastore::cli {
namespace {

constexpr Duration kStandbyFailureMax = 1min;  // of a command that waits

CommandResult<std::optional<std::uint64_t>> parse_keep_deleted(const StandbyArguments& arguments) {
  if (!arguments.keep_deleted) return std::optional<std::uint64_t>{};
  const auto duration = parse_lifetime(*arguments.keep_deleted);
  if (duration && *duration > 0s) return std::optional{static_cast<std::uint64_t>(*duration / 1s)};
  return CommandError{kExitUsage, "--keep-deleted must be a positive duration, such as 12h or 30d"};
}

CommandResult<api::StandbyLimits> parse_standby_limits(const StandbyArguments& arguments) {
  PREDA_TRY(const api::ImportLimits limits, parse_import_limits(arguments));
  return api::StandbyLimits{limits.bytes_per_second, limits.requests_per_node};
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

CommandResult<void> wait_until_complete(ImportClient& client, const api::StandbyStatus& before) {
  // Also ends the idle pause between a standby's listings. A failure only prolongs the wait.
  if (!before.feed) (void)client.call(api::kChangeImports, {"wake"});
  const auto is_complete = [&before](const api::StandbyStatus& status) {
    return status.complete_until_ms.value_or(0) >= before.time_ms;
  };
  const auto is_done = [&is_complete](const api::StandbyStatus& status) {
    return is_complete(status) ||
           (status.state != "copying" && status.state != "following" && status.state != "resuming");
  };
  PREDA_TRY(const auto after, poll_standby(client, before, is_done, standby_failure_text));
  PREDA_CHECK(print_standby(client, after));
  if (is_complete(after)) return {};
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
  if (status.state != "none" && !status.ended_ms) return status;
  return CommandError{kExitFailed,
                      "this cluster is not a standby; see `predastore standby status`"};
}

}  // namespace

CommandResult<void> standby_start(const StandbyArguments& arguments) {
  api::StartStandby request{.buckets = arguments.buckets,
                            .all_buckets = arguments.wants_all_buckets,
                            .identities = arguments.follows_identities};
  PREDA_TRY(request.keep_deleted_seconds, parse_keep_deleted(arguments));
  PREDA_TRY(request.limits, parse_standby_limits(arguments));
  PREDA_TRY(request.source, load_import_source(arguments));
  ImportClient client{arguments.cluster};
  PREDA_TRY(const api::StandbyStatus status, client.call(api::kStartStandby, {}, request));
  if (arguments.waits) return wait_until_complete(client, status);
  return print_standby(client, status,
                       "To watch the copy, run `predastore standby status --wait`.");
}

CommandResult<void> standby_status(const StandbyArguments& arguments) {
  ImportClient client{arguments.cluster};
  PREDA_TRY(const api::StandbyStatus status, client.call(api::kGetStandby));
  return arguments.waits ? wait_until_complete(client, status) : print_standby(client, status);
}

CommandResult<void> standby_set(const StandbyArguments& arguments) {
  PREDA_TRY(const auto keep_seconds, parse_keep_deleted(arguments));
  PREDA_TRY(const api::StandbyLimits limits, parse_standby_limits(arguments));
  const bool changes_limits = limits.bytes_per_second || limits.requests_per_node;
  if (!keep_seconds && !changes_limits)
    return CommandError{kExitUsage, "specify --rate, --requests or --keep-deleted"};
  ImportClient client{arguments.cluster};
  PREDA_TRY(api::StandbyStatus status, fetch_active_standby(client));
  if (keep_seconds && *keep_seconds < status.keep_deleted_seconds && !arguments.is_confirmed)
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

CommandResult<void> standby_pause(const StandbyArguments& arguments) {
  ImportClient client{arguments.cluster};
  PREDA_TRY(const api::StandbyStatus status, client.call(api::kPauseStandby));
  return print_standby(client, status, "To follow again, run `predastore standby resume`.");
}

CommandResult<void> standby_resume(const StandbyArguments& arguments) {
  ImportClient client{arguments.cluster};
  PREDA_TRY(const api::StandbyStatus before,
            client.call(arguments.compares_listings ? api::kResyncStandby : api::kResumeStandby));
  PREDA_TRY(const api::StandbyStatus after, wait_for_operation(client, before, "resuming"));
  return report_operation(client, after, after.state == "copying" || after.state == "following",
                          {});
}

CommandResult<void> standby_rewind(const StandbyArguments& arguments) {
  ImportClient client{arguments.cluster};
  const api::RewindStandby request{arguments.promotion.to.value_or(""), arguments.promotion.force};
  PREDA_TRY(const api::StandbyStatus before, client.call(api::kRewindStandby, {}, request));
  PREDA_TRY(const api::StandbyStatus after, wait_for_operation(client, before, "rewinding"));
  return report_operation(
      client, after, after.state == "paused" && after.rewound_to_ms == before.rewound_to_ms,
      "Check the data. Then rewind to another time, run `predastore standby promote` to keep this\n"
      "state, or run `predastore standby resume` to follow the source again.");
}

CommandResult<void> standby_promote(const StandbyArguments& arguments) {
  ImportClient client{arguments.cluster};
  if (!arguments.is_confirmed) {
    api::PromoteStandby check = arguments.promotion;
    check.dry_run = true;
    PREDA_TRY(const api::StandbyStatus status, client.call(api::kPromoteStandby, {}, check));
    return CommandError{kExitUsage, promotion_preview(status, arguments.promotion)};
  }
  PREDA_TRY(const auto before, client.call(api::kPromoteStandby, {}, arguments.promotion));
  PREDA_TRY(const api::StandbyStatus after, wait_for_operation(client, before, "promoting"));
  return report_operation(client, after, after.state == "promoted", promotion_advice(after));
}

CommandResult<void> standby_stop(const StandbyArguments& arguments) {
  ImportClient client{arguments.cluster};
  PREDA_TRY(const api::StandbyStatus status,
            arguments.is_confirmed ? client.call(api::kGetStandby) : fetch_active_standby(client));
  const char* effect =
      status.state == "promoting"
          ? "The promotion has started, so the source's users and keys may keep their permissions."
          : "A stop removes the copied users, keys, bucket policies and bucket ACLs.";
  if (!arguments.is_confirmed && status.rewound_to_ms && status.state == "paused")
    return CommandError{kExitFailed,
                        "a rewound standby cannot be stopped. Run `predastore standby promote` or "
                        "`predastore standby resume`"};
  if (!arguments.is_confirmed)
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

}  // namespace predastore::cli
