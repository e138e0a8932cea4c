#include "features/standby/status.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "env/utc.h"

namespace predastore::features {
namespace api = admin::api;
namespace {

constexpr std::size_t kStatusProblemsMax = 100;
constexpr std::int64_t kStandbyLagWarningMs = 600'000;
constexpr cluster::Advice kStandbyAdvice{
    "standby",
    "Fix the reported error, or resume the standby. A failover loses what was not copied.",
    "standby status"};
constexpr cluster::Advice kFirstCopyAdvice{
    "standby_first_copy", "Wait for the copy. Until it is complete, a failover loses objects.",
    "standby status"};
constexpr cluster::Advice kRemoteStandbyAdvice{
    "remote_standby",
    "Run `predastore standby status` at the standby. If it was promoted, demote "
    "this cluster. If it no longer exists, run `predastore standby forget ID` here.",
    "standby status"};
constexpr cluster::Advice kSourceRollbackAdvice{
    "standby_rollback",
    "To bring the newer data back, demote the source and run `predastore standby promote "
    "--diverged` at the standby. To follow the source, run `predastore standby resume` there.",
    "standby status"};
constexpr cluster::Advice kDemotedAdvice{
    "standby_demoted",
    "Promote the standby, and follow it with `predastore standby start`. To accept writes here "
    "again, run `predastore standby promote`.",
    "standby status"};
constexpr cluster::Advice kDivergedAdvice{
    "standby_diverged",
    "Save the versions that you need with `predastore standby restore`, and delete the others with "
    "`predastore standby purge`.",
    "standby problems"};
constexpr cluster::Advice kEmptiedAdvice{"standby_emptied",
                                         "If this is not intended, run `predastore standby pause`, "
                                         "and rewind before the retained versions expire.",
                                         "standby status"};
constexpr std::int64_t kWithheldWarningMs = 60'000;
constexpr cluster::Advice kWithheldAdvice{
    "standby", "Let these buckets catch up: resume the standby, and repair its failed keys.",
    "standby problems"};
constexpr cluster::Advice kStandbyIdentityAdvice{
    "standby", "Give each site its own root key, or revoke a shared one at both sites.",
    "standby problems"};

std::optional<std::int64_t> time_if_set(std::int64_t time_ms) {
  return time_ms == 0 ? std::nullopt : std::optional{time_ms};
}

const char* standby_state_name(const standby::Snapshot& snapshot) {
  if (const auto& operation = snapshot.spec->operation) {
    switch (operation->kind) {
      case standby::OperationKind::rewind: return "rewinding";
      case standby::OperationKind::resume: return "resuming";
      case standby::OperationKind::promote: return "promoting";
      case standby::OperationKind::stop: return "stopping";
    }
  }
  if (!snapshot.pause_reason().empty()) return "paused";
  if (snapshot.condition() == standby::Condition::failing) return "failing";
  return snapshot.complete_until_ms() == 0 ? "copying" : "following";
}

bool is_standby_following(const standby::Snapshot& snapshot) {
  return snapshot.spec && !snapshot.spec->operation && snapshot.pause_reason().empty();
}

api::StandbyStatus describe_active_standby(const standby::Snapshot& snapshot) {
  const standby::Spec& spec = *snapshot.spec;
  api::StandbyStatus status{.state = standby_state_name(snapshot),
                            .endpoint = spec.source.endpoint,
                            .all_buckets = spec.buckets.empty(),
                            .feed = snapshot.state.has_feed,
                            .identities = spec.follows_identities,
                            .keep_deleted_seconds = spec.keep_deleted_ms / 1000,
                            .limits = {spec.bytes_per_second, spec.requests_per_node},
                            .started_ms = spec.started_ms,
                            .rewound_to_ms = time_if_set(spec.rewound_to_ms),
                            .verify_id = spec.verify.id};
  if (standby::complete_until(spec, snapshot.state) != 0)
    status.earliest_rewind_ms = snapshot.earliest_rewind_ms();
  if (spec.operation) {
    if (spec.operation->to_ms != 0) status.rewound_to_ms = spec.operation->to_ms;
    status.error = snapshot.is_job_running ? spec.operation->error
                                           : "the standby's job is not running. Repeat the command";
  } else if (is_standby_following(snapshot)) {
    status.error = snapshot.state.error;
    status.bytes_per_second = snapshot.state.bytes_per_second;
  } else {
    status.pause_reason = snapshot.pause_reason();
    status.source_rolled_back = spec.is_paused_by_rollback();
  }
  return status;
}

api::StandbyStatus describe_ended_standby(const standby::Outcome& outcome) {
  return {.state = outcome.is_promoted ? "promoted" : "stopped",
          .endpoint = outcome.endpoint,
          .keep_deleted_seconds = outcome.keep_deleted_ms / 1000,
          .started_ms = outcome.started_ms,
          .ended_ms = outcome.ended_ms,
          .rewound_to_ms = time_if_set(outcome.rewound_to_ms)};
}

// A rewind or a promotion can bring a deleted bucket back.
const char* standby_phase_name(const standby::Snapshot& snapshot,
                               const standby::BucketProgress& bucket) {
  const std::int64_t shown_ms = snapshot.shown_ms(bucket);
  if (bucket.is_deleted)
    return shown_ms != 0 && shown_ms < bucket.settled_ms ? "following" : "deleted";
  if (standby::complete_until(snapshot.state, bucket) == 0) return "copying";
  return bucket.pass ? "listing" : "following";
}

// While the standby follows, these keys have a later state, which is no problem.
standby::InexactKeys inexact_keys(const standby::Snapshot& snapshot,
                                  const standby::BucketProgress& progress) {
  const bool is_ending = !snapshot.spec || snapshot.spec->operation;
  if (!is_ending || !snapshot.promotes_complete_times() || progress.is_deleted) return {};
  return progress.inexact;
}

api::StandbyBucket describe_standby_bucket(const standby::Snapshot& snapshot,
                                           const std::string& name,
                                           const standby::BucketProgress& progress) {
  api::StandbyBucket bucket{.bucket = name,
                            .phase = standby_phase_name(snapshot, progress),
                            .complete_until_ms = time_if_set(snapshot.complete_until_ms(progress)),
                            .versions_copied = progress.versions_copied,
                            .bytes_copied = progress.bytes_copied,
                            .failed = progress.failed.count(),
                            .skipped = snapshot.skipped(progress).count(),
                            .inexact = inexact_keys(snapshot, progress).count()};
  if (is_standby_following(snapshot)) bucket.error = progress.error;
  if (const auto& pass = progress.pass; pass && pass->source_versions.value_or(0) > 0)
    bucket.percent = std::min(100.0, 100.0 * static_cast<double>(pass->versions) /
                                         static_cast<double>(*pass->source_versions));
  if (const auto retained = snapshot.retained.find(name); retained != snapshot.retained.end()) {
    bucket.retained_versions = retained->second.versions;
    bucket.retained_bytes = retained->second.bytes;
    bucket.diverged = retained->second.diverged;
  }
  return bucket;
}

api::StandbyVerification describe_verification(const standby::Store::Verifications& verifications,
                                               const std::string& bucket, std::uint64_t id) {
  const auto found = verifications.find(bucket);
  if (found == verifications.end() || found->second.id != id) return {.id = id};
  const standby::Verification& stored = found->second;
  return {id, stored.has_ended, stored.versions, stored.differences, stored.error};
}

// Key names and the source's error texts stay out of the cluster's status, which monitors can read.
std::string standby_warning(const api::StandbyStatus& status, bool is_failing) {
  const std::string time = status.complete_until_ms
                               ? "its copy is complete until " +
                                     utc_text(WallTime{*status.complete_until_ms * 1ms}) + " UTC"
                               : "its copy is incomplete";
  if (status.source_rolled_back)
    return "the standby is paused because its source was restored to an earlier state, and " + time;
  if (status.state == "paused") return "the standby is paused, and " + time;
  if (status.error == standby::kSourceLevelError)
    return "the standby waits until its source is upgraded to feature level 23, and " + time;
  if (is_failing) return "the standby is failing, and " + time;
  if (status.time_ms - status.complete_until_ms.value_or(status.time_ms) > kStandbyLagWarningMs)
    return "the standby is lagging, and " + time;
  if (status.degraded) return fmt::format("the standby is {}, and {}", status.state, time);
  if (status.state == "copying") return "the standby has not completed its first copy";
  if (status.skipped > 0)
    return fmt::format("the standby has skipped {} of the source's versions", status.skipped);
  return {};
}

void judge_switchover(const standby::Snapshot& snapshot, admin::FeatureHealth& health) {
  if (snapshot.demotion && !snapshot.spec)
    health.add_error(kDemotedAdvice,
                     "the cluster is demoted in favor of its standby, and rejects writes");
  std::uint64_t diverged = 0;
  for (const auto& [name, summary] : snapshot.retained) diverged += summary.diverged;
  if (diverged > 0)
    health.add_warning(kDivergedAdvice,
                       fmt::format("diverged versions that the other site lacked: {}", diverged));
}

}  // namespace

api::StandbyStatus describe_standby(const standby::Snapshot& snapshot,
                                    const standby::Store::Verifications& verifications) {
  api::StandbyStatus status;
  if (snapshot.spec) status = describe_active_standby(snapshot);
  if (snapshot.outcome) status = describe_ended_standby(*snapshot.outcome);
  if (snapshot.demotion && !snapshot.spec) {
    status.state = "demoted";
    status.demoted_ms = snapshot.demotion->demoted_ms;
    if (!snapshot.demotion->successor.empty()) status.successor = snapshot.demotion->successor;
  }
  status.time_ms = snapshot.now_ms;
  status.degraded = is_stopped(snapshot.condition());
  status.complete_until_ms = time_if_set(snapshot.complete_until_ms());
  status.undelete_after_ms = time_if_set(snapshot.earliest_promotion_ms());
  for (const auto& [name, progress] : snapshot.buckets) {
    api::StandbyBucket bucket = describe_standby_bucket(snapshot, name, progress);
    if (snapshot.spec && standby::is_selected(snapshot.spec->verify, name, progress))
      bucket.verification = describe_verification(verifications, name, status.verify_id);
    if (bucket.verification && !bucket.verification->ended && !snapshot.is_job_running) {
      bucket.verification->ended = true;
      bucket.verification->error = "the standby's job is not running; see `predastore job ls`";
    }
    status.failed += bucket.failed;
    status.skipped += bucket.skipped;
    status.retained_versions += bucket.retained_versions;
    status.retained_bytes += bucket.retained_bytes;
    status.buckets.push_back(std::move(bucket));
    if (status.problems.size() >= kStatusProblemsMax) continue;
    const auto problems = list_bucket_problems(snapshot, name).problems;
    status.problems.insert(status.problems.end(), problems.begin(), problems.end());
  }
  status.problems.resize(std::min(status.problems.size(), kStatusProblemsMax));
  return status;
}

api::StandbyProblemPage list_bucket_problems(const standby::Snapshot& snapshot,
                                             const std::string& bucket) {
  const standby::BucketProgress& progress = snapshot.buckets.at(bucket);
  const standby::ProblemList skipped = snapshot.skipped(progress);
  const standby::InexactKeys inexact = inexact_keys(snapshot, progress);
  api::StandbyProblemPage page{.truncated = progress.failed.unlisted + skipped.unlisted > 0};
  if (inexact.has_more)
    page.problems.push_back({bucket, "inexact", "", "",
                             "keys that are not listed may lack their state of the complete time. "
                             "Run the applications' own checks"});
  for (const std::string& key : inexact.listed)
    page.problems.push_back({bucket, "inexact", key, "",
                             "may be missing or of another time, because it changed again before "
                             "its copy. `predastore standby deleted` lists what arrived later"});
  append_standby_problems(page.problems, bucket, progress.failed.listed);
  append_standby_problems(page.problems, bucket, skipped.listed);
  return page;
}

void append_standby_problems(std::vector<api::StandbyProblem>& problems, const std::string& bucket,
                             const std::vector<standby::Difference>& differences) {
  for (const standby::Difference& each : differences)
    problems.push_back({bucket, outcome_name(each.kind), each.key, each.version_id, each.detail});
}

admin::FeatureHealth judge_standby(const standby::Snapshot& snapshot,
                                   const standby::MirrorNotes& notes) {
  api::StandbyStatus status = describe_standby(snapshot, {});
  if (!snapshot.spec) status = {.retained_bytes = status.retained_bytes};
  const auto failing = std::ranges::count_if(status.buckets, [&status](const auto& bucket) {
    return !status.error.empty() || !bucket.error.empty() || bucket.failed > 0;
  });
  const std::int64_t lag_ms = std::max<std::int64_t>(
      0, status.time_ms - status.complete_until_ms.value_or(status.started_ms));
  admin::FeatureHealth health;
  std::string warning = standby_warning(status, failing > 0 || !status.error.empty());
  if (!warning.empty()) {
    const bool is_copying = status.state == "copying" && failing == 0 && status.error.empty();
    const cluster::Advice* advice = is_copying ? &kFirstCopyAdvice : &kStandbyAdvice;
    if (status.source_rolled_back) advice = &kSourceRollbackAdvice;
    health.add(*advice, !status.degraded, std::move(warning), {.resource = status.endpoint});
  }
  const api::StandbyRole role{status.endpoint, status.state, status.complete_until_ms};
  if (snapshot.spec) health.describe = [role](api::Status& cluster) { cluster.standby = role; };
  if (std::ranges::count(notes, std::string{standby::kNotFollowedNote},
                         &standby::MirrorNote::detail) > 0)
    health.add_warning(kStandbyIdentityAdvice,
                       "the standby does not follow root keys that also exist locally, so "
                       "they can stay valid here after a change at the source");
  const auto is_long_withheld = [&status](const auto& bucket) {
    return !status.rewound_to_ms && status.time_ms - bucket.second > kWithheldWarningMs;
  };
  if (std::ranges::any_of(snapshot.withheld.buckets, is_long_withheld))
    health.add_warning(kWithheldAdvice,
                       "the standby withholds the reads of buckets whose access has changed");
  judge_switchover(snapshot, health);
  admin::MetricsPage& page = health.metrics;
  page.gauge("predastore_standby_buckets", "Buckets that follow a source.", status.buckets.size());
  page.gauge("predastore_standby_copying_buckets", "Standby buckets without a complete first copy.",
             std::ranges::count(status.buckets, "copying", &api::StandbyBucket::phase));
  page.gauge("predastore_standby_failing_buckets",
             "Standby buckets with an error or failed keys. An error of the whole standby counts "
             "for all.",
             failing);
  page.gauge("predastore_standby_paused", "1 if the standby waits for `standby resume`.",
             status.state == "paused" ? 1 : 0);
  page.gauge(
      "predastore_standby_lag_seconds",
      "Age of the time up to which the copy is complete, or of the standby if there is none.",
      static_cast<double>(lag_ms) / 1000);
  page.gauge("predastore_standby_failed_keys", "Keys that await a retry.", status.failed);
  page.gauge("predastore_standby_skipped_versions", "Versions of the source that cannot be copied.",
             status.skipped);
  page.gauge("predastore_standby_retained_bytes",
             "Size of the retained versions that the source has deleted or replaced.",
             status.retained_bytes);
  page.gauge("predastore_standby_read_bytes_per_second", "Recent rate of reads from the source.",
             status.bytes_per_second);
  return health;
}

// A single empty bucket is normal, for example as a queue.
void judge_emptied_source(const standby::Snapshot& snapshot,
                          const std::vector<meta::BucketUse>& uses, admin::FeatureHealth& health) {
  if (!is_standby_following(snapshot) || snapshot.complete_until_ms() == 0) return;
  std::uint64_t former_bytes = 0;
  for (const meta::BucketUse& use : uses) {
    const auto retained = snapshot.retained.find(use.bucket);
    if (retained == snapshot.retained.end() || retained->second.expires_ms != 0) continue;
    if (use.objects > 0 || use.is_counting) return;
    former_bytes += retained->second.bytes + use.noncurrent_bytes;
  }
  if (former_bytes > 0)
    health.add_warning(kEmptiedAdvice, "the standby's source has deleted all objects");
}

Task<Result<Standbys>> fetch_standbys(meta::SettingsService* meta, Instant deadline) {
  PREDA_CO_TRY(const auto contacts, co_await standby::kContacts.list(*meta, deadline));
  Standbys standbys;
  if (contacts.empty()) co_return standbys;
  PREDA_CO_TRY(const auto restored_ms, co_await meta::settings::kRecoveredMs.get(*meta, deadline));
  for (const auto& [id, contact] : contacts) {
    if (contact.condition == standby::Condition::ended) continue;
    // Restored metadata can list a standby that has ended since the backup.
    const bool is_restored = contact.contact_ms < restored_ms.value_or(0);
    const auto condition = is_restored ? standby::Condition::unknown : contact.condition;
    const bool has_stopped =
        contact.is_silent || contact.was_stopped || condition == standby::Condition::paused;
    standbys.push_back({id, std::string{contact.is_silent ? "silent" : condition_name(condition)},
                        contact.contact_ms, time_if_set(contact.complete_until_ms),
                        has_stopped && !is_restored,
                        contact.has_found_rollback && !is_restored && !contact.is_silent});
  }
  co_return standbys;
}

admin::FeatureHealth judge_standbys(const Standbys& standbys) {
  admin::FeatureHealth health;
  for (const api::StandbyContact& each : standbys) {
    const std::string contact = utc_text(WallTime{each.contact_ms * 1ms});
    if (each.source_rolled_back)
      health.add_error(
          kSourceRollbackAdvice,
          fmt::format("standby {} is paused because this cluster was restored to an earlier "
                      "state; it may have the only copy of newer data",
                      each.id),
          {.resource = each.id});
    else if (each.degraded || each.state == "silent")
      health.add(kRemoteStandbyAdvice, !each.degraded,
                 fmt::format("standby {} is {}; its last contact was at {} UTC", each.id,
                             each.state, contact),
                 {.resource = each.id});
    if (each.state == "copying")
      health.add_warning(kFirstCopyAdvice,
                         fmt::format("standby {} has not completed its first copy", each.id),
                         {.resource = each.id});
  }
  health.describe = [standbys](api::Status& status) { status.standbys = standbys; };
  return health;
}

}  // namespace predastore::features
