#include "cli/cluster/restore_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>

#include "admin/api/lifecycle.h"
#include "admin/api/options.h"
#include "admin/api/restore.h"
#include "cli/cluster/admin_call.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_options.h"
#include "cli/cluster/growth_commands.h"
#include "cli/commands.h"
#include "model/bucket_name.h"

namespace predastore::cli {
namespace {

struct BucketRestoreArguments : AskingArguments {
  std::string bucket;
  api::RestoreBucket request;
  bool is_dry_run = false;
  bool is_watched = false;
};

int warn_about_quota(const BucketRestoreArguments& arguments, std::uint64_t copied_bytes) {
  const auto reply = call_cluster(arguments.cluster, api::kGetBucket, {arguments.bucket});
  const api::Bucket& bucket = reply.body;
  const std::uint64_t used = bucket.object_bytes.value_or(0) + bucket.noncurrent_bytes.value_or(0) +
                             bucket.part_bytes.value_or(0);
  if (bucket.quota_bytes > 0 && copied_bytes > 0 && used + copied_bytes > bucket.quota_bytes)
    fmt::print(stderr,
               "warning: the copies would exceed the quota by {}. Raise it with `predastore bucket "
               "set {} --quota SIZE`\n",
               size_text(used + copied_bytes - bucket.quota_bytes), arguments.bucket);
  return reply.exit_code;
}

// A key whose version of that time has expired gets a marker, and the rules then delete the rest.
void warn_about_lifecycle(const BucketRestoreArguments& arguments) {
  const auto reply = call_cluster(arguments.cluster, api::kGetLifecycle);
  if (std::ranges::count(reply.body.buckets, arguments.bucket, &api::LifecycleBucket::name) == 0)
    return;
  fmt::print(stderr,
             "warning: bucket {0} has lifecycle rules. A key whose versions of that time have "
             "expired gets a delete marker, and the rules can permanently delete the versions that "
             "a restore hides. Run `predastore lifecycle pause`, and check `predastore lifecycle "
             "dry-run {0} --days 30` before you enable them again\n",
             arguments.bucket);
}

// The table is printed page by page. JSON is one document with all pages.
int print_restore_plan(const BucketRestoreArguments& arguments) {
  constexpr const char* kLine = "{:<8}  {:<32}  {:>10}  {}\n";
  api::PlanRestore request{.at = arguments.request.at, .prefix = arguments.request.prefix};
  api::RestorePlan total;
  std::map<std::string, std::uint64_t> counts;
  do {
    const auto reply =
        call_cluster(arguments.cluster, api::kPlanRestore, {arguments.bucket}, request);
    if (reply.exit_code != kExitOk) return reply.exit_code;
    for (const api::KeyChange& change : reply.body.changes) {
      if (arguments.cluster.is_json()) {
        total.changes.push_back(change);
        continue;
      }
      if (counts.empty()) fmt::print(kLine, "ACTION", "VERSION", "COPIED", "KEY");
      ++counts[change.action];
      fmt::print(kLine, change.action, change.version_id.value_or("-"),
                 change.action == "copy" ? size_text(change.copied_bytes) : "-", change.key);
    }
    total.keys += reply.body.keys;
    total.copied_bytes += reply.body.copied_bytes;
    request.next_token = reply.body.next_token.value_or("");
  } while (!request.next_token.empty());
  if (arguments.cluster.is_json()) {
    fmt::print("{}\n", encode_json(total));
  } else {
    fmt::print(
        "Dry run of {} keys: {} to copy ({} without parity), {} to undelete, {} to delete.\n",
        total.keys, counts["copy"], size_text(total.copied_bytes), counts["undelete"],
        counts["delete"]);
  }
  warn_about_lifecycle(arguments);
  return warn_about_quota(arguments, total.copied_bytes);
}

int run_bucket_restore(const BucketRestoreArguments& arguments) {
  if (!is_bucket_name(arguments.bucket))
    return fail(kExitUsage, fmt::format("\"{}\" is not a valid bucket name", arguments.bucket));
  if (arguments.is_dry_run) return print_restore_plan(arguments);
  const auto reply =
      call_cluster(arguments.cluster, api::kRestoreBucket, {arguments.bucket}, arguments.request);
  if (reply.exit_code == kExitOk) warn_about_lifecycle(arguments);
  return report_started_job(arguments.cluster, reply, arguments.is_watched);
}

}  // namespace

void add_bucket_restore_command(CLI::App& bucket, std::function<int()>* command) {
  auto arguments = make_arguments<BucketRestoreArguments>(command);
  CLI::App* app = add_asking_command(bucket, arguments, "restore",
                                     "Restore the keys of a versioned bucket to an earlier time",
                                     run_bucket_restore);
  app->add_option("NAME", arguments->bucket, "Bucket name")->required();
  app->add_option("--at", arguments->request.at,
                  "Restore the state at this time: ISO 8601 with a time zone")
      ->required();
  app->add_option("--prefix", arguments->request.prefix, "Restore only keys with this prefix");
  app->add_flag("--dry-run", arguments->is_dry_run,
                "List the changes and the space that they need, without making them");
  app->add_flag("--watch", arguments->is_watched, "Show the progress until the job finishes")
      ->excludes("--dry-run");
  app->footer(
      "A background job copies overwritten versions, removes later delete markers, and adds a\n"
      "delete marker to keys without a version of that time. That includes keys whose version\n"
      "has expired, or was overwritten before versioning was enabled: use --dry-run first.\n"
      "The job deletes no versions, but lifecycle rules can delete those that it hides. It\n"
      "skips keys that are written after it starts.");
}

}  // namespace predastore::cli
