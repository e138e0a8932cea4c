#include "cli/cluster/lifecycle_commands.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "admin/api/lifecycle.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_options.h"
#include "env/utc.h"

namespace predastore::cli {
namespace {

struct LifecycleArguments : AskingArguments {
  api::LifecycleDryRun dry_run;
  api::LifecycleDay day;
};

std::string due_text(std::int64_t time_ms) {
  return utc_text(WallTime{std::chrono::milliseconds{time_ms}});
}

void print_lifecycle(const api::Lifecycle& lifecycle) {
  const api::LifecycleTotals& totals = lifecycle.totals;
  fmt::print("state         {}\n", lifecycle.state);
  if (lifecycle.day_seconds != 86'400)
    fmt::print("day           {} s, only for tests\n", lifecycle.day_seconds);
  fmt::print("examined      {} keys\n", totals.keys_examined);
  fmt::print("expired       {} objects, {} noncurrent versions, {} delete markers; {} deleted\n",
             totals.objects_expired, totals.versions_removed, totals.markers_removed,
             size_text(totals.bytes_removed));
  fmt::print("aborted       {} uploads\n", totals.uploads_aborted);
  fmt::print("transitioned  {} versions, {}; {} attempts failed\n", totals.versions_transitioned,
             size_text(totals.bytes_transitioned), totals.transitions_failed);
  if (lifecycle.buckets.empty()) return;
  constexpr const char* kLine = "{:<24}  {:>10}  {}\n";
  fmt::print("\n");
  fmt::print(kLine, "BUCKET", "KEYS DUE", "NEXT DUE (UTC)");
  for (const api::LifecycleBucket& bucket : lifecycle.buckets) {
    const std::string next = bucket.next_due_ms ? due_text(*bucket.next_due_ms) : "-";
    fmt::print(kLine, bucket.name, bucket.keys_due, bucket.scanning ? "scan pending" : next);
  }
}

int set_test_day(const LifecycleArguments& parsed) {
  return call_cluster(parsed.cluster, api::kSetLifecycleDay, {}, parsed.day)
      .print(parsed.cluster, print_lifecycle);
}

// Prints page by page, so that a large bucket needs no memory. JSON has one line for each page.
int lifecycle_dry_run(const LifecycleArguments& parsed) {
  constexpr const char* kLine = "{:<30}  {:<19}  {:>10}  {:<32}  {:<16}  {}\n";
  api::LifecycleDryRun request = parsed.dry_run;
  api::LifecyclePlan sum;
  const auto print_page = [&](const api::LifecyclePlan& page) {
    if (sum.action_count == 0 && page.action_count > 0)
      fmt::print(kLine, "ACTION", "DUE (UTC)", "SIZE", "VERSION OR UPLOAD", "RULE", "KEY");
    for (const api::LifecycleAction& action : page.actions) {
      const std::string target = action.storage_class ? " " + *action.storage_class : "";
      fmt::print(kLine, action.action + target, due_text(action.due_ms),
                 size_text(action.size_bytes), action.id, action.rule, action.key);
    }
    if (page.action_count > page.actions.size())
      fmt::print("and {} more actions on this key\n", page.action_count - page.actions.size());
    sum.keys_examined += page.keys_examined;
    sum.action_count += page.action_count;
    sum.removed_bytes += page.removed_bytes;
    if (page.next_after) return;
    fmt::print(
        "{} actions on {} examined keys would be due by {} UTC and delete {} permanently. "
        "Nothing was changed.\n",
        sum.action_count, sum.keys_examined, due_text(page.time_ms), size_text(sum.removed_bytes));
  };
  for (;;) {
    const auto reply = call_cluster(parsed.cluster, api::kDryRunLifecycle, {}, request);
    const int exit_code = reply.print(parsed.cluster, print_page);
    if (exit_code != kExitOk || !reply.body.next_after) return exit_code;
    request.after = *reply.body.next_after;
  }
}

}  // namespace

void add_lifecycle_commands(CLI::App& root, std::function<int()>* command) {
  auto parsed = make_arguments<LifecycleArguments>(command);
  CLI::App* lifecycle = add_family(root, "lifecycle", "Monitor and control lifecycle rules");
  add_asking_command(*lifecycle, parsed, "status", "Show totals and the next due time of buckets",
                     print_action(api::kGetLifecycle, print_lifecycle));
  CLI::App* dry_run =
      add_asking_command(*lifecycle, parsed, "dry-run",
                         "List the actions that a bucket's rules would take", lifecycle_dry_run);
  dry_run->add_option("BUCKET", parsed->dry_run.bucket, "Name of the bucket")->required();
  dry_run
      ->add_option("--days", parsed->dry_run.days_ahead,
                   "Evaluate the rules this many days from now")
      ->check(CLI::Range(0, 36'500));
  dry_run->add_flag("--include-disabled", parsed->dry_run.include_disabled,
                    "Evaluate disabled rules as if they were enabled");
  const auto add_verb = [&](const std::string& verb, const char* help) {
    add_asking_command(*lifecycle, parsed, verb, help, [verb](const LifecycleArguments& chosen) {
      return call_cluster(chosen.cluster, api::kChangeLifecycle, {verb})
          .print(chosen.cluster, print_lifecycle);
    });
  };
  add_verb("pause", "Stop lifecycle actions in all buckets");
  add_verb("enable", "Resume lifecycle actions after a pause, a restore or a recovery");
  add_asking_command(*lifecycle, parsed, "test-day",
                     "Shorten the lifecycle day of a test cluster that has no buckets yet",
                     set_test_day)
      ->add_option("SECONDS", parsed->day.seconds, "Length of a day; 86400 restores real days")
      ->check(CLI::Range(1, 86'400))
      ->required();
  lifecycle->footer(
      "Clients set the rules through the S3 API. Actions fall due at midnight UTC.\n\n"
      "EXAMPLES\n"
      "    predastore lifecycle status\n"
      "    predastore lifecycle dry-run logs --days 30 --include-disabled\n"
      "    predastore lifecycle pause\n"
      "    predastore lifecycle enable\n"
      "    predastore lifecycle test-day 10\n\n"
      "SEE ALSO\n"
      "  predastore job, predastore status");
}

}  // namespace predastore::cli
