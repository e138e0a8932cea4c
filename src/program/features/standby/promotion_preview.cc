#include "features/standby/promotion_preview.h"

#include <cstddef>
#include <cstdint>
#include <functional>

#include "features/standby/status.h"
#include "standby/control/promotion_plan.h"

namespace predastore::features {
namespace {

constexpr Duration kPreviewTimeout = 8s;
constexpr Duration kBucketPreviewTimeout = 2s;
constexpr std::size_t kPreviewProblemsMax = 200;

Task<Result<void>> check_preview_deadline(Clock* clock, Instant deadline, std::uint64_t /*count*/) {
  if (clock->now() < deadline) co_return Result<void>{};
  co_return make_error(ErrorCode::TimedOut);
}

}  // namespace

Task<Result<void>> add_promotion_preview(const standby::MirrorContext* context,
                                         const standby::Snapshot* decided,
                                         admin::api::StandbyStatus* status) {
  Clock& clock = context->env.clock;
  const Instant deadline = clock.now() + kPreviewTimeout;
  standby::RewindContext rewinder{
      .clock = clock, .meta = context->meta, .started_ms = decided->spec->started_ms};
  const standby::PromotionPlanner planner{*context, rewinder, *decided};
  auto& problems = status->problems;
  for (admin::api::StandbyBucket& bucket : status->buckets) {
    const auto progress = decided->buckets.find(bucket.bucket);
    if (progress == decided->buckets.end()) continue;
    standby::PromotionPlan plan{.to_ms = decided->promotion_ms(progress->second)};
    if (plan.to_ms == 0) continue;
    Result<void> filled = make_error(ErrorCode::TimedOut);
    if (clock.now() < deadline) {
      rewinder.step =
          std::bind_front(check_preview_deadline, &clock, clock.now() + kBucketPreviewTimeout);
      PREDA_CO_TRY(const BucketRecord record,
                   co_await context->meta.get_bucket(bucket.bucket, context->deadline()));
      filled = co_await planner.fill(&record, &plan);
    }
    if (!filled && filled.error().code != ErrorCode::TimedOut) co_return filled;
    for (const standby::MirrorNote& note : plan.notes)
      problems.insert(problems.begin(), {note.bucket, "setting", note.subject, "", note.detail});
    if (plan.to_ms == 0) continue;
    const standby::RewindEffect& effect = plan.effect;
    bucket.promotion = admin::api::StandbyPromotion{plan.to_ms,
                                                    effect.hidden_versions,
                                                    effect.hidden_bytes,
                                                    effect.returning_versions,
                                                    effect.changed_attributes,
                                                    !filled};
    for (const auto& problem : list_bucket_problems(*decided, bucket.bucket).problems) {
      if (problem.kind != "inexact") continue;
      ++bucket.inexact;
      problems.push_back(problem);
    }
  }
  if (problems.size() > kPreviewProblemsMax) problems.resize(kPreviewProblemsMax);
  co_return Result<void>{};
}

}  // namespace predastore::features
