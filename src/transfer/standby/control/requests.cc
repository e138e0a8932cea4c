#include "standby/control/requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "access/bucket/withheld.h"
#include "base/reason.h"
#include "s3wire/dates.h"
#include "standby/follow/rollback.h"

namespace predastore::standby {
namespace {

constexpr std::uint64_t kKeepDeletedMaxDays = 3650;
constexpr std::uint32_t kRequestsPerNodeMax = 256;
constexpr std::size_t kVerifiedBucketsMax = 100;
constexpr std::int64_t kSnapshotAgeMaxMs = 60'000;
constexpr const char* kExposureRisk =
    "so objects could get readers that they never had at the source";

Error request_conflict(std::string detail) {
  return make_error(ErrorCode::Conflict, std::move(detail));
}

bool is_pending(const Spec& spec, OperationKind kind) {
  return spec.operation && spec.operation->kind == kind;
}

// Buckets may already be open, so there is no way back.
bool is_ending(const Spec& spec) {
  return is_pending(spec, OperationKind::stop) ||
         (is_pending(spec, OperationKind::promote) && spec.operation->to_ms == 0);
}

// Also in part.
bool is_rewound(const Spec& spec) {
  return spec.rewound_to_ms != 0 || (spec.operation && !is_ending(spec));
}

// Empty if a rewind to this time misses nothing. A source without a feed always lags.
std::string describe_incomplete_time(const Snapshot& snapshot, std::int64_t to_ms) {
  const std::int64_t complete_ms = complete_until(*snapshot.spec, snapshot.state);
  if (complete_ms == 0) return "the first copy is incomplete";
  if (to_ms > complete_ms) return "the copy is complete only until " + s3::iso8601(complete_ms);
  if (const std::int64_t earliest = snapshot.earliest_rewind_ms(); to_ms < earliest)
    return "the standby has no complete history before " + s3::iso8601(earliest) +
           ", and may install later keys and policies";
  for (const Delay& delay : snapshot.state.delays) {
    if (snapshot.state.has_feed && delay.from_ms < to_ms && to_ms < delay.until_ms)
      return fmt::format(
          "the standby lagged after {} and before {}, and may lack versions that were replaced in "
          "that period",
          s3::iso8601(delay.from_ms), s3::iso8601(delay.until_ms));
  }
  return {};
}

// The latest time up to `time_ms` that a rewind accepts without force, or 0.
std::int64_t find_safe_time(const Snapshot& snapshot, std::int64_t time_ms) {
  time_ms = std::min(time_ms, complete_until(*snapshot.spec, snapshot.state));
  for (std::int64_t before_ms = 0; time_ms != before_ms;) {
    before_ms = time_ms;
    time_ms = snapshot.withheld.ordered_until(time_ms);
    for (const Delay& delay : snapshot.state.delays) {
      if (snapshot.state.has_feed && delay.from_ms < time_ms && time_ms < delay.until_ms)
        time_ms = delay.from_ms;
    }
  }
  return time_ms >= snapshot.earliest_rewind_ms() ? time_ms : 0;
}

// Empty if a promotion without a rewind exposes nothing.
std::string describe_withheld_buckets(const Snapshot& snapshot) {
  const auto& buckets = snapshot.withheld.buckets;
  if (buckets.empty() || snapshot.spec->rewound_to_ms != 0) return {};
  return fmt::format(
      "access to bucket {}{} changed while the standby was behind, {}", buckets.begin()->first,
      buckets.size() == 1 ? "" : fmt::format(" and {} more", buckets.size() - 1), kExposureRisk);
}

// One flag accepts both problems, so an error reports both.
Result<void> check_unforced_promotion(const Snapshot& snapshot) {
  const std::string exposure = describe_withheld_buckets(snapshot);
  if (snapshot.complete_until_ms() == 0)
    return request_conflict(fmt::format(
        "the first copy is incomplete; see `predastore standby status`. Wait for it, or accept "
        "missing objects with --force{}",
        exposure.empty() ? "" : ". Also, " + exposure));
  if (exposure.empty()) return {};
  const std::int64_t safe_ms = find_safe_time(snapshot, snapshot.now_ms);
  const std::string rewind =
      fmt::format("promote with `--to {}`, which undoes all later changes of all buckets, or ",
                  s3::iso8601(safe_ms));
  return request_conflict(
      fmt::format("{}. If the source responds, wait until the standby has caught up. Otherwise "
                  "{}accept the risk with --force",
                  exposure, safe_ms == 0 ? "" : rewind));
}

Result<void> check_rewind_time(const Snapshot& snapshot, const request::Rewind& rewind) {
  if (rewind.to_ms > snapshot.now_ms)
    return request_conflict("the time is in the future; it is now " + s3::iso8601(snapshot.now_ms));
  if (rewind.to_ms < snapshot.horizon_ms())
    return request_conflict(
        fmt::format("the standby has no complete history before {}. Choose a later time",
                    s3::iso8601(snapshot.earliest_rewind_ms())));
  std::string problem = describe_incomplete_time(snapshot, rewind.to_ms);
  if (snapshot.withheld.ordered_until(rewind.to_ms) < rewind.to_ms)
    problem += fmt::format("{}access changed around this time while the standby was behind, {}",
                           problem.empty() ? "" : ". Also, ", kExposureRisk);
  if (problem.empty() || rewind.accepts_incomplete) return {};
  const std::int64_t safe_ms = find_safe_time(snapshot, rewind.to_ms);
  return request_conflict(fmt::format("{}. Choose another time{}, or accept that with --force",
                                      problem,
                                      safe_ms == 0 ? "" : ", such as " + s3::iso8601(safe_ms)));
}

Result<void> edit_spec(Spec& spec, const Snapshot& /*snapshot*/, request::Pause /*pause*/) {
  PREDA_CHECK(require_no_operation(spec));
  if (spec.pause_reason.empty()) spec.pause_reason = "requested by an operator";
  return {};
}

Result<void> edit_spec(Spec& spec, const Snapshot& snapshot, const request::Resume& resume) {
  if (is_ending(spec)) return require_no_operation(spec);
  const bool was_automatic = spec.needs_generation || snapshot.is_restored;
  if (resume.is_restricted && (was_automatic || is_rewound(spec)))
    return request_conflict(
        "resuming would replace data that may exist only here. Check the source, and run "
        "`predastore standby resume`");
  if (was_automatic || resume.compares_listings) ++spec.generation;
  if (spec.needs_generation) spec.accepting_generation = spec.generation;
  if (is_rewound(spec)) spec.operation = Operation{OperationKind::resume};
  spec.needs_generation = false;
  spec.pause_reason.clear();
  return {};
}

Result<void> edit_spec(Spec& spec, const Snapshot& snapshot, const request::Settings& settings) {
  spec.bytes_per_second = settings.bytes_per_second.value_or(spec.bytes_per_second);
  spec.requests_per_node = settings.requests_per_node.value_or(spec.requests_per_node);
  if (spec.requests_per_node == 0 || spec.requests_per_node > kRequestsPerNodeMax)
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("--requests must be from 1 to {}", kRequestsPerNodeMax));
  if (!settings.keep_deleted_seconds) return {};
  const std::uint64_t seconds = *settings.keep_deleted_seconds;
  if (seconds == 0 || seconds > kKeepDeletedMaxDays * 86'400)
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("--keep-deleted must be from 1s to {}d", kKeepDeletedMaxDays));
  if (seconds * 1000 == spec.keep_deleted_ms) return {};
  PREDA_CHECK(require_no_operation(spec));
  // A longer period brings no expired history back.
  const std::int64_t complete_ms =
      std::min(snapshot.now_ms, snapshot.state.complete_until_ms + kSnapshotAgeMaxMs);
  spec.horizon_ms =
      std::max(spec.horizon_ms, complete_ms - static_cast<std::int64_t>(spec.keep_deleted_ms));
  spec.keep_deleted_ms = seconds * 1000;
  return {};
}

Result<void> edit_spec(Spec& spec, const Snapshot& snapshot, const request::Verify& verify) {
  PREDA_CHECK(require_no_operation(spec));
  if (!snapshot.is_job_running)
    return request_conflict("the standby's job is not running. Run `predastore standby resume`");
  if (verify.buckets.size() > kVerifiedBucketsMax)
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("name at most {} buckets, or none for all", kVerifiedBucketsMax));
  if (verify.buckets.empty() && complete_until(spec, snapshot.state) == 0)
    return request_conflict(
        "the first copy is incomplete. Name buckets, or run `predastore standby status --wait`");
  for (const std::string& bucket : verify.buckets) {
    if (!snapshot.buckets.contains(bucket))
      return make_error(ErrorCode::NotFound,
                        fmt::format("the standby has no bucket {:.255}", bucket));
  }
  spec.verify = {spec.verify.id + 1, verify.level, verify.buckets};
  for (const auto& [name, progress] : snapshot.buckets) {
    if (progress.generation == 0 && !progress.is_deleted &&
        is_selected(spec.verify, name, progress))
      return request_conflict(fmt::format(
          "the copy of bucket {} has not started. Wait for it, or name other buckets", name));
  }
  return {};
}

Result<void> edit_spec(Spec& spec, const Snapshot& snapshot, const request::Rewind& rewind) {
  if (is_ending(spec)) return require_no_operation(spec);
  PREDA_CHECK(check_rewind_time(snapshot, rewind));
  if (spec.pause_reason.empty()) spec.pause_reason = "rewound by an operator";
  spec.operation = Operation{OperationKind::rewind, rewind.to_ms};
  return {};
}

// Rewinding to the same time again would undo the operator's changes to identities.
Result<void> edit_spec(Spec& spec, const Snapshot& snapshot, const request::Promote& promote) {
  if (promote.keeps_latest && (promote.to_ms || is_rewound(spec)))
    return request_conflict("--latest cannot be combined with a rewind. Omit the flag");
  const bool keeps_time =
      !promote.to_ms || (spec.rewound_to_ms != 0 && promote.to_ms == spec.rewound_to_ms &&
                         (!spec.operation || is_ending(spec)));
  if (!keeps_time) {
    const request::Rewind rewind{*promote.to_ms, promote.accepts_incomplete};
    PREDA_CHECK(edit_spec(spec, snapshot, rewind));
    spec.operation->kind = OperationKind::promote;
    return {};
  }
  // A running promotion may already have rewound buckets.
  if (is_pending(spec, OperationKind::promote) &&
      (!promote.keeps_latest || !spec.operation->undeletes))
    return {};
  PREDA_CHECK(require_no_operation(spec));
  if (!promote.accepts_incomplete) {
    PREDA_CHECK(check_unforced_promotion(snapshot));
  }
  spec.operation = Operation{.kind = OperationKind::promote, .undeletes = !promote.keeps_latest};
  spec.operation->demotion = promote.demotion;
  return {};
}

Result<void> edit_spec(Spec& spec, const Snapshot& /*snapshot*/, request::Stop /*stop*/) {
  if (is_pending(spec, OperationKind::stop)) return {};
  // A stop does less than a promotion, so it can open the buckets if that keeps failing.
  if (!is_ending(spec) || spec.operation->error.empty()) {
    PREDA_CHECK(require_no_operation(spec));
    if (is_rewound(spec))
      return request_conflict(
          "the standby is rewound. Keep this state with `predastore standby promote`, or return to "
          "the latest one with `predastore standby resume`");
  }
  spec.operation = Operation{OperationKind::stop};
  return {};
}

// The response to the first request may have been lost.
bool repeats_ending(const Snapshot& snapshot, const ControlRequest& wanted) {
  if (!snapshot.outcome) return false;
  if (!snapshot.outcome->is_promoted) return std::holds_alternative<request::Stop>(wanted);
  const auto* promote = std::get_if<request::Promote>(&wanted);
  return promote != nullptr && (!promote->keeps_latest || !snapshot.promotes_complete_times()) &&
         (!promote->to_ms || promote->to_ms == snapshot.outcome->rewound_to_ms);
}

}  // namespace

Result<Spec> decide_request(const Snapshot& snapshot, const ControlRequest& wanted) {
  if (!snapshot.spec)
    return request_conflict("this cluster is not a standby; see `predastore standby status`");
  Spec spec = *snapshot.spec;
  PREDA_CHECK(
      std::visit([&](const auto& each) { return edit_spec(spec, snapshot, each); }, wanted));
  return spec;
}

// Starting the job also ends the follower's claim, so a pause or an operation freezes the times.
Task<Result<void>> submit_request(meta::MetaService* meta, Clock* clock, ControlRequest wanted,
                                  Instant deadline) {
  PREDA_CO_TRY(Snapshot snapshot, co_await fetch_snapshot(meta, clock, deadline));
  meta::StandbyDocuments with;
  with.starts_job = !std::holds_alternative<request::Settings>(wanted) &&
                    !std::holds_alternative<request::Verify>(wanted);
  if (repeats_ending(snapshot, wanted))
    co_return co_await meta::put_standby_documents(meta, with, deadline);
  if (std::holds_alternative<request::Resume>(wanted) && snapshot.is_restored)
    with.values.emplace_back(meta::kStandbyRestoredMs.key(), "");
  const auto* promote = std::get_if<request::Promote>(&wanted);
  // The versions that the promotion hides may exist only here.
  if (promote != nullptr && !promote->to_ms && snapshot.spec &&
      (promote->is_diverged || snapshot.spec->is_paused_by_rollback()))
    with.values.emplace_back(meta::kDivergedBeforeMs.key(),
                             std::to_string(divergence_time_ms(snapshot.state, snapshot.now_ms)));
  // A drained source changes no more, and a new worker would prolong the pause of the writes.
  if (promote != nullptr && promote->demotion && snapshot.is_job_running) with.starts_job = false;
  if (promote != nullptr && !promote->to_ms && !promote->accepts_incomplete)
    with.expected.emplace_back(access::kWithheldRevision.key(), snapshot.withheld.revision);
  // A client that repeats its request must not keep restarting the operation.
  PREDA_CO_TRY(const Spec decided, decide_request(snapshot, wanted));
  if (decided == *snapshot.spec && snapshot.is_job_running) co_return Result<void>{};
  const Store::SpecChange change = [&snapshot, &wanted](std::optional<Spec>& spec) -> Result<void> {
    snapshot.spec = spec;
    PREDA_TRY(spec, decide_request(snapshot, wanted));
    return {};
  };
  Store store{*meta};
  const Result<void> changed = co_await store.change_spec(change, with, deadline);
  if (reason_of(changed) != Reason::setting_changed) co_return changed;
  co_return request_conflict("the standby has changed during this request. Repeat the command");
}

Result<void> require_no_operation(const Spec& spec) {
  if (!spec.operation) return {};
  const OperationKind kind = spec.operation->kind;
  return request_conflict(
      fmt::format("`standby {}` is in progress; see `predastore standby status`",
                  json_names(kind).at(static_cast<std::size_t>(kind))));
}

}  // namespace predastore::standby
