#include <fmt/format.h>

#include <string>

#include "admin/api/lifecycle.h"
#include "cli/buckets/rule_commands.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_command.h"
#include "cli/counted.h"
#include "cli/table.h"
#include "env/utc.h"

namespace predastore::cli {
namespace {

std::string due_text(std::int64_t time_ms) {
  return utc_text(WallTime{std::chrono::milliseconds{time_ms}});
}

void print_lifecycle(const api::Lifecycle& lifecycle) {
  const api::LifecycleTotals& totals = lifecycle.totals;
  fmt::print("state         {}\n", lifecycle.state);
  if (lifecycle.day_seconds != 86'400)
    fmt::print("day           {} s, only for tests\n", lifecycle.day_seconds);
  fmt::print("examined      {}\n", counted(totals.keys_examined, "key"));
  fmt::print("expired       {}, {}, {}; {} deleted\n", counted(totals.objects_expired, "object"),
             counted(totals.versions_removed, "noncurrent version"),
             counted(totals.markers_removed, "delete marker"), size_text(totals.bytes_removed));
  fmt::print("aborted       {}\n", counted(totals.uploads_aborted, "upload"));
  fmt::print("transitioned  {}, {}; {} failed\n", counted(totals.versions_transitioned, "version"),
             size_text(totals.bytes_transitioned), counted(totals.transitions_failed, "attempt"));
  if (lifecycle.buckets.empty()) return;
  Table table{"BUCKET", numeric("KEYS DUE"), "NEXT DUE (UTC)"};
  for (const api::LifecycleBucket& bucket : lifecycle.buckets) {
    const std::string next = bucket.next_due_ms ? due_text(*bucket.next_due_ms) : "-";
    table.add(bucket.name, bucket.keys_due, bucket.scanning ? "scan pending" : next);
  }
  fmt::print("\n{}", table.text());
}

// Prints page by page, so that a large bucket needs no memory. JSON has one line for each page.
int lifecycle_dry_run(const ClusterChoice& cluster, api::LifecycleDryRun request) {
  Table table{"ACTION", "DUE (UTC)", numeric("SIZE", 10), "VERSION OR UPLOAD", "RULE", "KEY"};
  api::LifecyclePlan sum;
  const auto print_page = [&](const api::LifecyclePlan& page) {
    for (const api::LifecycleAction& action : page.actions) {
      const std::string target = action.storage_class ? " " + *action.storage_class : "";
      table.add(action.action + target, due_text(action.due_ms), size_text(action.size_bytes),
                action.id, action.rule, action.key);
    }
    if (page.action_count > 0) table.print();
    if (page.action_count > page.actions.size())
      fmt::print("and {} on this key\n",
                 counted(page.action_count - page.actions.size(), "more action"));
    sum.keys_examined += page.keys_examined;
    sum.action_count += page.action_count;
    sum.removed_bytes += page.removed_bytes;
    if (page.next_after) return;
    fmt::print("{} on {} would be due by {} UTC and delete {} permanently. Nothing was changed.\n",
               counted(sum.action_count, "action"), counted(sum.keys_examined, "examined key"),
               due_text(page.time_ms), size_text(sum.removed_bytes));
  };
  for (;;) {
    const auto reply = call_cluster(cluster, api::kDryRunLifecycle, {}, request);
    const int exit_code = reply.print(cluster, print_page);
    if (exit_code != kExitOk || !reply.body.next_after) return exit_code;
    request.after = *reply.body.next_after;
  }
}

}  // namespace

void add_lifecycle_commands(Command& root) {
  Command group = root.group("lifecycle", "Manage the rules that expire and move objects");
  add_lifecycle_rule_commands(group);
  ClusterCommand{group, "status", "Show totals and the next due time of buckets"}.sends(
      api::kGetLifecycle, print_lifecycle);

  ClusterCommand dry_run{group, "dry-run", "List the actions that a bucket's rules would take"};
  auto& request = dry_run.state<api::LifecycleDryRun>();
  dry_run.runs(lifecycle_dry_run, request);
  dry_run.option("BUCKET", request.bucket, "Name of the bucket").required();
  dry_run.option("--days", request.days_ahead, "Evaluate the rules this many days from now")
      .range(0, 36'500);
  dry_run.flag("--include-disabled", request.include_disabled,
               "Evaluate disabled rules as if they were enabled");

  ClusterCommand{group, "pause", "Pause lifecycle actions in all buckets"}.sends(
      api::kChangeLifecycle, print_lifecycle, "pause");
  ClusterCommand{group, "resume", "Resume lifecycle actions after a pause, a restore or a recovery"}
      .sends(api::kChangeLifecycle, print_lifecycle, "enable");

  ClusterCommand test_day{group, "test-day",
                          "Shorten the lifecycle day of a test cluster that has no buckets yet"};
  auto& day = test_day.sends(api::kSetLifecycleDay, print_lifecycle);
  test_day.option("SECONDS", day.seconds, "Length of a day; 86400 restores real days")
      .range(1, 86'400)
      .required();
  group.footer(
      "Rules also apply to existing objects. The commands count those that are due, and ask in a\n"
      "terminal before deleting any. Actions fall due at midnight UTC.\n\n"
      "EXAMPLES\n"
      "    predastore lifecycle create logs old --prefix app/ --expire-days 90\n"
      "    predastore lifecycle set logs old --transition STANDARD_IA:30\n"
      "    predastore lifecycle ls logs\n"
      "    predastore lifecycle rm logs old\n"
      "    predastore lifecycle status\n"
      "    predastore lifecycle dry-run logs --days 30 --include-disabled\n"
      "    predastore lifecycle pause\n"
      "    predastore lifecycle resume\n"
      "    predastore lifecycle test-day 10\n\n"
      "SEE ALSO\n"
      "  predastore job, predastore status");
}

}  // namespace predastore::cli
