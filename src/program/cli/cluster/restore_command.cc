#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "admin/api/lifecycle.h"
#include "admin/api/options.h"
#include "admin/api/restore.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_command.h"
#include "cli/cluster/growth_commands.h"
#include "cli/counted.h"
#include "cli/table.h"
#include "model/bucket_name.h"

namespace predastore::cli {
namespace {

int warn_about_quota(const ClusterChoice& cluster, const std::string& name,
                     std::uint64_t copied_bytes) {
  const auto reply = call_cluster(cluster, api::kGetBucket, {name});
  const api::Bucket& bucket = reply.body;
  const std::uint64_t used = bucket.object_bytes.value_or(0) + bucket.noncurrent_bytes.value_or(0) +
                             bucket.part_bytes.value_or(0);
  if (bucket.quota_bytes > 0 && copied_bytes > 0 && used + copied_bytes > bucket.quota_bytes)
    fmt::print(stderr,
               "warning: the copies would exceed the quota by {}. Raise it with `predastore bucket "
               "set {} --quota SIZE`\n",
               size_text(used + copied_bytes - bucket.quota_bytes), name);
  return reply.exit_code;
}

// A key whose version of that time has expired gets a marker, and the rules then delete the rest.
void warn_about_lifecycle(const ClusterChoice& cluster, const std::string& name) {
  const auto reply = call_cluster(cluster, api::kGetLifecycle);
  if (std::ranges::count(reply.body.buckets, name, &api::LifecycleBucket::name) == 0) return;
  fmt::print(stderr,
             "warning: bucket {0} has lifecycle rules. A key whose versions of that time have "
             "expired gets a delete marker, and the rules can permanently delete the versions that "
             "a restore hides. Run `predastore lifecycle pause`, and check `predastore lifecycle "
             "dry-run {0} --days 30` before you enable them again\n",
             name);
}

// The table is printed page by page. JSON is one document with all pages.
int print_restore_plan(const ClusterChoice& cluster, const std::string& name,
                       api::PlanRestore request) {
  Table table{{"ACTION", 8}, {"VERSION", 32}, numeric("COPIED", 10), "KEY"};
  api::RestorePlan total;
  std::map<std::string, std::uint64_t> counts;
  do {
    const auto reply = call_cluster(cluster, api::kPlanRestore, {name}, request);
    if (reply.exit_code != kExitOk) return reply.exit_code;
    for (const api::KeyChange& change : reply.body.changes) {
      if (cluster.is_json()) {
        total.changes.push_back(change);
        continue;
      }
      ++counts[change.action];
      table.add(change.action, change.version_id.value_or("-"),
                change.action == "copy" ? size_text(change.copied_bytes) : "-", change.key);
    }
    if (!counts.empty()) table.print();
    total.keys += reply.body.keys;
    total.copied_bytes += reply.body.copied_bytes;
    request.next_token = reply.body.next_token.value_or("");
  } while (!request.next_token.empty());
  if (cluster.is_json()) {
    fmt::print("{}\n", encode_json(total));
  } else {
    fmt::print("Dry run of {}: {} to copy ({} without parity), {} to undelete, {} to delete.\n",
               counted(total.keys, "key"), counts["copy"], size_text(total.copied_bytes),
               counts["undelete"], counts["delete"]);
  }
  warn_about_lifecycle(cluster, name);
  return warn_about_quota(cluster, name, total.copied_bytes);
}

}  // namespace

void add_bucket_restore_command(Command& bucket) {
  ClusterCommand restore{bucket, "restore",
                         "Restore the keys of a versioned bucket to an earlier time"};
  const auto& name = restore.argument("NAME", "Bucket name");
  auto& request = restore.state<api::RestoreBucket>();
  restore.option("--at", request.at, "Restore the state at this time: ISO 8601 with a time zone")
      .required();
  restore.option("--prefix", request.prefix, "Restore only keys with this prefix");
  const bool& is_dry_run = restore.flag(
      "--dry-run", "List the changes and the space that they need, without making them");
  const bool& is_watched =
      restore.flag("--wait,--watch", "Wait for the job, and show its progress");
  restore["--wait"].excludes("--dry-run");
  restore.runs([&](const ClusterChoice& cluster) {
    if (!is_bucket_name(name)) return reject_bucket_name(name);
    if (is_dry_run) return print_restore_plan(cluster, name, {request.at, request.prefix});
    const auto reply = call_cluster(cluster, api::kRestoreBucket, {name}, request);
    if (reply.exit_code == kExitOk) warn_about_lifecycle(cluster, name);
    return report_started_job(cluster, reply, is_watched);
  });
  restore.footer(
      "A background job copies overwritten versions, removes later delete markers, and adds a\n"
      "delete marker to keys without a version of that time. That includes keys whose version\n"
      "has expired, or was overwritten before versioning was enabled: use --dry-run first.\n"
      "The job deletes no versions, but lifecycle rules can delete those that it hides. It\n"
      "skips keys that are written after it starts.");
}

}  // namespace predastore::cli
