#include "standby/control/snapshot.h"

#include <algorithm>

namespace predastore::standby {
namespace {

constexpr Duration kFailingAfter = 30s;
constexpr Duration kFeedLagMax = 10min;
constexpr Duration kListingLagMax = 24h;  // the listing of a large bucket takes hours

std::int64_t limit_by_rewind(const Snapshot& snapshot, std::int64_t time_ms,
                             std::int64_t first_complete_ms) {
  std::int64_t rewound_ms = snapshot.outcome ? snapshot.outcome->rewound_to_ms : 0;
  if (snapshot.spec) {
    const std::optional<Operation>& pending = snapshot.spec->operation;
    if (pending && (pending->to_ms != 0 || pending->kind == OperationKind::resume)) return 0;
    rewound_ms = snapshot.spec->rewound_to_ms;
  }
  if (rewound_ms == 0) return time_ms;
  if (rewound_ms < first_complete_ms) return 0;
  return std::min(time_ms, complete_after_rewind(snapshot.state, rewound_ms));
}

}  // namespace

std::int64_t Snapshot::complete_until_ms() const {
  if (!spec) return outcome ? outcome->complete_until_ms : 0;
  return limit_by_rewind(*this, complete_until(*spec, state), state.first_complete_ms);
}

std::int64_t Snapshot::complete_until_ms(const BucketProgress& bucket) const {
  return limit_by_rewind(*this, complete_until(state, bucket), bucket.first_complete_ms);
}

std::int64_t Snapshot::horizon_ms() const {
  std::int64_t horizon = spec->started_ms;
  for (const auto& [name, summary] : retained) {
    if (summary.expires_ms == 0) horizon = std::max(horizon, summary.horizon_ms);
  }
  return horizon;
}

std::int64_t Snapshot::earliest_rewind_ms() const {
  const auto keep_ms = static_cast<std::int64_t>(spec->keep_deleted_ms);
  return std::max(
      {horizon_ms(), state.first_complete_ms, spec->horizon_ms, state.complete_until_ms - keep_ms});
}

bool Snapshot::promotes_complete_times() const {
  if (!spec) return outcome && outcome->undelete_after_ms != 0;
  const Operation next = spec->operation.value_or(Operation{OperationKind::promote});
  return next.kind == OperationKind::promote && next.undeletes && next.to_ms == 0 &&
         spec->rewound_to_ms == 0;
}

// A bucket without a time did not exist at the time of the whole standby.
std::int64_t Snapshot::promotion_ms(const BucketProgress& bucket) const {
  if (!promotes_complete_times()) return 0;
  return std::max(complete_until(state, bucket), complete_until_ms());
}

std::int64_t Snapshot::earliest_promotion_ms() const {
  if (!spec) return outcome ? outcome->undelete_after_ms : 0;
  std::int64_t earliest = 0;
  for (const auto& [name, progress] : buckets) {
    const std::int64_t time_ms = promotion_ms(progress);
    if (time_ms != 0 && (earliest == 0 || time_ms < earliest)) earliest = time_ms;
  }
  return earliest;
}

std::int64_t Snapshot::shown_ms(const BucketProgress& bucket) const {
  if (spec) return spec->rewound_to_ms;
  return outcome && outcome->rewound_to_ms != 0 ? outcome->rewound_to_ms : promotion_ms(bucket);
}

ProblemList Snapshot::skipped(const BucketProgress& bucket) const {
  ProblemList list = bucket.skipped;
  const std::int64_t time_ms = shown_ms(bucket);
  if (time_ms == 0) return list;
  std::erase_if(list.listed, [time_ms](const Difference& each) { return each.since_ms > time_ms; });
  if (list.unlisted_since_ms > time_ms) list.unlisted = 0;
  return list;
}

// Without a feed, a change of tags is found up to a day later.
bool Snapshot::has_unknown_tags(const std::string& bucket) const {
  if (!spec || spec->rewound_to_ms == 0) return false;
  const auto found = retained.find(bucket);
  const std::int64_t from_ms = found == retained.end() ? 0 : found->second.attributes_from_ms;
  return !state.has_feed || from_ms == 0 || from_ms > spec->rewound_to_ms ||
         complete_after_rewind(state, spec->rewound_to_ms) < spec->rewound_to_ms;
}

// A deleted bucket has settled at the time at which the standby saw its deletion.
bool Snapshot::stays_deleted(const std::string& bucket) const {
  const auto found = buckets.find(bucket);
  if (found == buckets.end() || !found->second.is_deleted) return false;
  const std::int64_t state_ms =
      spec->rewound_to_ms != 0 ? spec->rewound_to_ms : promotion_ms(found->second);
  return state_ms == 0 || found->second.settled_ms <= state_ms;
}

std::string Snapshot::pause_reason() const {
  if (!spec) return {};
  if (is_restored) return "the metadata of this cluster was restored";
  if (!spec->pause_reason.empty()) return spec->pause_reason;
  return is_job_running ? "" : "its job is not running; see `predastore job ls`";
}

Condition Snapshot::condition() const {
  if (!spec) return Condition::ended;
  if (spec->operation && (!spec->operation->error.empty() || !is_job_running))
    return Condition::failing;
  if (spec->operation || !pause_reason().empty()) return Condition::paused;
  const bool has_error = !state.error.empty() || std::ranges::any_of(buckets, [](const auto& each) {
    return !each.second.error.empty() || each.second.failed.count() > 0;
  });
  const Duration lag = (now_ms - std::max(state.complete_until_ms, spec->started_ms)) * 1ms;
  if (has_error && lag > kFailingAfter) return Condition::failing;
  if (complete_until_ms() == 0) return Condition::copying;
  return lag > (state.has_feed ? kFeedLagMax : kListingLagMax) ? Condition::lagging
                                                               : Condition::following;
}

Task<Result<Snapshot>> fetch_snapshot(meta::MetaService* meta, Clock* clock, Instant deadline) {
  Snapshot snapshot{.now_ms = clock->wall_now().time_since_epoch().count()};
  Store store{*meta};
  PREDA_CO_TRY(snapshot.spec, co_await store.spec(deadline));
  PREDA_CO_TRY(snapshot.demotion, co_await kDemotion.get(*meta, deadline));
  if (snapshot.spec) {
    PREDA_CO_TRY(const auto jobs, co_await meta->jobs(deadline));
    snapshot.is_job_running = std::ranges::any_of(jobs, [](const JobRecord& job) {
      return job.kind == JobKind::standby && job.state == JobState::running;
    });
    PREDA_CO_TRY(const auto restored, co_await meta::kStandbyRestoredMs.get(*meta, deadline));
    snapshot.is_restored = restored.has_value();
  } else {
    PREDA_CO_TRY(const auto text, co_await kOutcomeDocument.get(*meta, deadline));
    if (!text) co_return snapshot;
    if (!decode_json(*text, snapshot.outcome.emplace()))
      co_return make_error(ErrorCode::Corruption,
                           "cannot decode the cluster setting " + kOutcomeDocument.key());
  }
  PREDA_CO_TRY(snapshot.state, co_await store.state(deadline));
  PREDA_CO_TRY(snapshot.buckets, co_await store.buckets(deadline));
  PREDA_CO_TRY(snapshot.withheld, co_await fetch_withheld_reads(meta, deadline));
  const std::string all_buckets;
  PREDA_CO_TRY(const auto summaries,
               co_await meta::fetch_retained_summaries(meta, all_buckets, deadline));
  for (const meta::RetainedSummary& summary : summaries) {
    snapshot.retained[summary.bucket] = summary;
    // A new bucket has no progress yet, and is not part of a running comparison.
    if (summary.expires_ms == 0 && snapshot.spec)
      snapshot.buckets.try_emplace(summary.bucket,
                                   BucketProgress{.verify_id = snapshot.spec->verify.id});
  }
  co_return snapshot;
}

}  // namespace predastore::standby
