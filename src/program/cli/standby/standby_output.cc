#include "cli/standby/standby_output.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "cli/cluster/answer_fields.h"
#include "cli/import/import_output.h"
#include "cli/table.h"
#include "s3wire/dates.h"

namespace predastore::cli {
namespace {

constexpr std::size_t kShownStandbyProblemsMax = 20;
constexpr const char* kDifferentTimes =
    "The buckets have different complete times. An object that was moved between two of them\n"
    "may exist only as a retained version.\n";

std::string standby_age_text(const api::StandbyStatus& status, std::int64_t time_ms) {
  const std::int64_t age_ms = std::max<std::int64_t>(0, status.time_ms - time_ms);
  return duration_text(static_cast<double>(age_ms) / 1000) + " ago";
}

// Times are printed in the form that --to accepts.
std::string complete_until_text(const api::StandbyStatus& status) {
  if (!status.complete_until_ms) return "none: the copy is incomplete";
  std::string text = fmt::format("{} ({})", s3::iso8601(*status.complete_until_ms),
                                 standby_age_text(status, *status.complete_until_ms));
  if (status.skipped > 0) text += ", except " + counted(status.skipped, "skipped version");
  return text;
}

std::string keep_deleted_text(std::uint64_t seconds) {
  for (const auto& [unit, name] : {std::pair{86'400U, 'd'}, {3600U, 'h'}, {60U, 'm'}}) {
    if (seconds % unit == 0) return fmt::format("{}{}", seconds / unit, name);
  }
  return fmt::format("{}s", seconds);
}

std::string standby_summary_text(const api::StandbyStatus& status) {
  Table table;
  const auto row = [&table](std::string_view name, std::string_view value) {
    if (!value.empty()) table.add(name, value);
  };
  if (status.state == "following" && !status.error.empty())
    row("state", "retrying after an error");
  else
    row("state", status.state + (status.pause_reason.empty() ? "" : ": " + status.pause_reason));
  row("source", status.endpoint);
  row("complete until", complete_until_text(status));
  if (status.rewound_to_ms) row("rewound to", s3::iso8601(*status.rewound_to_ms));
  if (status.earliest_rewind_ms) row("can rewind to", s3::iso8601(*status.earliest_rewind_ms));
  row("retained",
      fmt::format("{}, kept for {}", versions_text(status.retained_versions, status.retained_bytes),
                  keep_deleted_text(status.keep_deleted_seconds)));
  if (status.ended_ms) {
    row("ended", s3::iso8601(*status.ended_ms));
    return table.text();
  }
  row("follows", fmt::format("{} buckets{}, {} identities", status.all_buckets ? "all" : "named",
                             status.feed || status.buckets.empty() ? "" : " by listings",
                             status.identities ? "with" : "without"));
  const api::ImportList limits{
      .limits = {status.limits.bytes_per_second, status.limits.requests_per_node}};
  row("reads",
      fmt::format("{}/s; {}", size_text(status.bytes_per_second), import_limits_text(limits)));
  row("error", status.error);
  return table.text();
}

std::string standby_table_text(const api::StandbyStatus& status) {
  if (status.buckets.empty()) return {};
  Table table{
      "BUCKET",           "PHASE",          "COMPLETE", numeric("COPIED"), numeric("RETAINED"),
      numeric("SKIPPED"), numeric("FAILED")};
  for (const api::StandbyBucket& bucket : status.buckets) {
    const bool has_stopped = bucket.phase == "following" && status.state != "copying" &&
                             (status.state != "failing" || !status.error.empty() ||
                              !bucket.error.empty() || bucket.failed > 0);
    std::string phase = has_stopped ? status.state : bucket.phase;
    if (bucket.percent) phase += fmt::format(" {:.0f}%", std::min(*bucket.percent, 99.0));
    table.add(bucket.bucket, phase,
              bucket.complete_until_ms ? standby_age_text(status, *bucket.complete_until_ms) : "-",
              size_text(bucket.bytes_copied), size_text(bucket.retained_bytes), bucket.skipped,
              bucket.failed);
  }
  return "\n" + table.text();
}

std::string standby_remarks_text(const api::StandbyStatus& status) {
  std::string text;
  for (const api::StandbyBucket& bucket : status.buckets) {
    if (!bucket.error.empty() && bucket.error != status.error)
      text += printable(fmt::format("error    {}: {}", bucket.bucket, bucket.error)) + "\n";
  }
  const std::size_t shown = std::min(status.problems.size(), kShownStandbyProblemsMax);
  for (std::size_t index = 0; index < shown; ++index)
    text += standby_problem_line(status.problems[index]);
  for (const api::StandbyBucket& bucket : status.buckets) {
    if (bucket.diverged > 0)
      text += fmt::format("diverged {}: {}; see `predastore standby problems`\n",
                          printable(bucket.bucket), counted(bucket.diverged, "version"));
  }
  if (shown < status.problems.size() || status.failed + status.skipped > 0)
    text += "For the full list, run `predastore standby problems`.\n";
  return text.empty() ? text : "\n" + text;
}

// Why the complete time has stopped. Empty if no reason is known. The oldest bucket comes first,
// because a failover usually adds a recent error about the lost source.
std::string oldest_holder_text(const api::StandbyStatus& status) {
  const api::StandbyBucket* oldest = nullptr;
  for (const api::StandbyBucket& bucket : status.buckets) {
    const bool has_own_error = !bucket.error.empty() && bucket.error != status.error;
    if (bucket.failed == 0 && bucket.phase != "copying" && !has_own_error) continue;
    if (oldest == nullptr ||
        bucket.complete_until_ms.value_or(0) < oldest->complete_until_ms.value_or(0))
      oldest = &bucket;
  }
  if (oldest == nullptr && status.source_rolled_back) return "a rollback of the source";
  if (oldest == nullptr)
    return printable(status.pause_reason.empty() ? status.error
                                                 : "a pause: " + status.pause_reason);
  const std::string name = printable(oldest->bucket);
  if (oldest->failed > 0)
    return fmt::format("{} in bucket {}; see `predastore standby problems`",
                       counted(oldest->failed, "failed key"), name);
  if (oldest->phase == "copying") return "the first copy of bucket " + name;
  return fmt::format("an error in bucket {}: {}", name, printable(oldest->error));
}

// Uncopied buckets have no entry in `status.buckets`, so they are taken from the problems.
std::string time_holder_text(const api::StandbyStatus& status) {
  const auto uncopied = std::ranges::find(status.problems, "bucket", &api::StandbyProblem::kind);
  std::string other = oldest_holder_text(status);
  if (uncopied == status.problems.end()) return other;
  const std::string name = printable(uncopied->bucket);
  const bool is_same = other.starts_with("bucket " + name + ":");
  return fmt::format("bucket {}, which is not copied{}", name,
                     other.empty() || is_same ? "" : ", and by " + other);
}

std::string promotion_table_text(const api::StandbyStatus& status) {
  Table table{"BUCKET", "RETURNS TO", "HIDES", numeric("BRINGS BACK"), numeric("TAGS OR LOCKS")};
  bool has_rows = false;
  for (const api::StandbyBucket& bucket : status.buckets) {
    const api::StandbyPromotion plan = bucket.promotion.value_or(api::StandbyPromotion{});
    if (!plan.truncated &&
        plan.hidden_versions + plan.returning_versions + plan.changed_attributes == 0)
      continue;
    has_rows = true;
    table.add(bucket.bucket, standby_age_text(status, plan.to_ms),
              (plan.truncated ? "at least " : "") +
                  versions_text(plan.hidden_versions, plan.hidden_bytes),
              plan.returning_versions, plan.changed_attributes);
  }
  if (!has_rows) return {};
  return fmt::format(
      "These buckets return to their complete times:\n{}"
      "Hidden versions can be restored for {}. To keep them in place, pass --latest.\n",
      table.text(), keep_deleted_text(status.keep_deleted_seconds));
}

bool has_different_times(const api::StandbyStatus& status) {
  return status.undelete_after_ms &&
         std::ranges::any_of(status.buckets, [&status](const auto& bucket) {
           return bucket.complete_until_ms > status.undelete_after_ms;
         });
}

std::string promoted_state_preview(const api::StandbyStatus& status,
                                   const api::PromoteStandby& request) {
  if (request.to || status.rewound_to_ms) return {};
  if (request.no_undelete)
    return "Changes after the complete time stay. If they have arrived only in part, the result "
           "is\n"
           "a state that the source never had.\n";
  if (status.source_role == "idle" || status.source_role == "demoted")
    return "The standby has caught up with the source.\n";
  std::string text = promotion_table_text(status);
  std::size_t shown = 0;
  for (const api::StandbyProblem& problem : status.problems) {
    const bool is_of_state =
        problem.kind == "inexact" || (problem.kind == "setting" && problem.key == "objects");
    if (is_of_state && ++shown <= kShownStandbyProblemsMax) text += standby_problem_line(problem);
  }
  if (shown > kShownStandbyProblemsMax)
    text += "After the promotion, `predastore standby problems` lists further keys.\n";
  if (has_different_times(status) && status.complete_until_ms)
    text += fmt::format("{}For one time in all buckets, pass --to {}.\n", kDifferentTimes,
                        s3::iso8601(*status.complete_until_ms));
  return text;
}

std::string standby_contacts_text(const api::StandbyStatus& status) {
  if (status.standbys.empty()) return {};
  Table table{"STANDBY", "STATE", "LAST CONTACT", "COMPLETE UNTIL"};
  for (const api::StandbyContact& each : status.standbys)
    table.add(printable(each.id), printable(each.state), standby_age_text(status, each.contact_ms),
              each.complete_until_ms ? s3::iso8601(*each.complete_until_ms) : "-");
  return "\n" + table.text();
}

std::string demotion_text(const api::StandbyStatus& status) {
  std::string next =
      status.successor
          ? fmt::format("Standby {} has announced its promotion.", printable(*status.successor))
          : "Run `predastore standby promote` at the standby, or here to undo the demotion.";
  if (!status.successor &&
      std::ranges::any_of(status.standbys, &api::StandbyContact::source_rolled_back))
    next += "\nThis cluster was restored to an earlier state, so pass --diverged at the standby.";
  return fmt::format(
      "This cluster was demoted at {}. It serves reads, and rejects writes.\n{}\n"
      "To follow the promoted site, run `predastore key create --standby` there, and\n"
      "`predastore standby start URL` here.\n",
      s3::iso8601(*status.demoted_ms), next);
}

std::string source_role_text(const api::StandbyStatus& status) {
  const std::string role = status.source_role.value_or("unknown");
  if (role == "demoted") return "The source is demoted, and accepts no writes.\n";
  if (role == "diverged")
    return "The source was restored to an earlier state, and its later writes are not here. After "
           "the\n"
           "promotion, run `predastore standby start` at the demoted source, with this cluster's "
           "URL.\n"
           "It then copies the newer data back, and retains the versions that only it has.\n";
  if (role == "draining")
    return "The source is demoted, but its last writes have not arrived. Only --force skips "
           "them.\n";
  if (role == "unknown")
    return "The source may still accept writes, which would not be copied. Keep clients away from "
           "it.\n"
           "If it is a Predastore cluster, run `predastore standby demote` there when it "
           "responds.\n";
  return "Warning: the source still accepts writes, which would not be copied.\n"
         "Run `predastore standby demote` there.\n";
}

// What the promoted cluster would lack, apart from objects.
std::string differing_settings_text(const api::StandbyStatus& status) {
  std::string text;
  std::size_t shown = 0;
  for (const api::StandbyProblem& problem : status.problems) {
    const bool is_setting =
        problem.kind == "identity" || (problem.kind == "setting" && problem.key != "objects");
    if (is_setting && ++shown <= kShownStandbyProblemsMax) text += standby_problem_line(problem);
  }
  if (shown > kShownStandbyProblemsMax)
    text += "For the full list, run `predastore standby problems`.\n";
  return text;
}

}  // namespace

std::string standby_status_text(const api::StandbyStatus& status) {
  if (status.demoted_ms) return demotion_text(status) + standby_contacts_text(status);
  if (status.state == "none")
    return "This cluster is not a standby.\n" + standby_contacts_text(status);
  return standby_summary_text(status) + standby_table_text(status) + standby_remarks_text(status) +
         standby_contacts_text(status);
}

std::string standby_progress_text(const api::StandbyStatus& status) {
  std::uint64_t versions = 0;
  std::uint64_t bytes = 0;
  for (const api::StandbyBucket& bucket : status.buckets) {
    versions += bucket.versions_copied;
    bytes += bucket.bytes_copied;
  }
  std::string text = printable(status.state);
  if (status.state == "copying" || status.state == "following")
    text += fmt::format(": copied {}, {}/s", versions_text(versions, bytes),
                        size_text(status.bytes_per_second));
  const std::string failure = standby_failure_text(status);
  return failure.empty() ? text : text + "; retrying: " + failure;
}

std::string standby_problem_line(const api::StandbyProblem& problem) {
  if (problem.bucket.empty() || problem.kind == "bucket") {
    const std::string& name = problem.bucket.empty() ? problem.key : problem.bucket;
    return printable(fmt::format("{:<8} {}: {}", problem.kind, name, problem.detail)) + "\n";
  }
  // Line breaks would be escaped, and the printed document could not be uploaded.
  std::string rules = problem.rules.value_or("");
  std::ranges::replace(rules, '\n', ' ');
  return difference_line(
             {problem.bucket, problem.kind, problem.key, problem.version_id, problem.detail}) +
         (problem.rules ? "  the source had: " + printable(rules) + "\n" : "");
}

std::string standby_failure_text(const api::StandbyStatus& status) {
  if (!status.error.empty()) return printable(status.error);
  for (const api::StandbyBucket& bucket : status.buckets) {
    if (!bucket.error.empty()) return printable("bucket " + bucket.bucket + ": " + bucket.error);
  }
  if (status.failed == 0) return {};
  return counted(status.failed, "key") + " failed; see `predastore standby problems`";
}

std::string demotion_preview(const api::StandbyStatus& status) {
  return "a demotion rejects all writes with 503, also in buckets that no standby follows.\n"
         "Reads continue. Incomplete multipart uploads are not copied, and must be repeated.\n" +
         (status.standbys.empty() ? "No standby reports to this cluster.\n"
                                  : standby_contacts_text(status) + "\n") +
         "Writes pause until a standby has caught up and is promoted. Confirm with --yes";
}

std::string promotion_preview(const api::StandbyStatus& status,
                              const api::PromoteStandby& request) {
  if (status.demoted_ms)
    return fmt::format("this undoes the demotion {}. Confirm with --yes",
                       request.force
                           ? "without a check. If a standby was promoted, both sites accept writes"
                           : "once each known standby has confirmed that it was not promoted");
  std::string text = fmt::format(
      "a promotion permanently stops following {}, and opens {} to writes.\n  complete until  {}\n",
      printable(status.endpoint), counted(status.buckets.size(), "bucket"),
      complete_until_text(status));
  if (const std::string holder = time_holder_text(status); !holder.empty() && !status.rewound_to_ms)
    text += fmt::format("  held by         {}\n", holder);
  if (request.to)
    text += fmt::format("  rewinds to      {}\n", printable(*request.to));
  else if (status.rewound_to_ms)
    text += fmt::format("  rewound to      {}\n", s3::iso8601(*status.rewound_to_ms));
  return text + promoted_state_preview(status, request) + differing_settings_text(status) +
         source_role_text(status) + "Confirm with --yes";
}

std::string promotion_advice(const api::StandbyStatus& status) {
  std::string text;
  if (const std::string holder = time_holder_text(status); !holder.empty() && !status.rewound_to_ms)
    text += fmt::format("The complete time was held by {}.\n", holder);
  if (status.undelete_after_ms)
    text +=
        "Each bucket has the state of its complete time, except as `predastore standby problems`\n"
        "reports. Remove lock files of that time, for example with `restic unlock`.\n";
  if (status.undelete_after_ms && status.retained_versions > 0)
    text += fmt::format(
        "Any later arrivals are deleted in {}. To keep the newest of each key, run\n"
        "`predastore standby restore BUCKET --at {} --into later/`.\n",
        keep_deleted_text(status.keep_deleted_seconds), s3::iso8601(status.time_ms));
  if (has_different_times(status)) text += kDifferentTimes;
  return text + source_role_text(status) +
         "Copied standby keys are disabled. For a new standby, run `predastore key create "
         "--standby`.\n"
         "The buckets accept writes. Point the applications to this cluster.";
}

}  // namespace predastore::cli
