#include "standby/control/promotion_plan.h"

#include <string>
#include <utility>

#include "standby/mirror/mirror_store.h"

namespace predastore::standby {
namespace {

constexpr const char* kUnrewoundNote =
    "are in their latest state, which the source may never have had: access changed around the "
    "complete time, so earlier objects could get new readers. Run the applications' own checks, "
    "and look for missing objects with `predastore standby deleted`";
constexpr const char* kPartlyRewoundNote =
    "may be missing, because a failed promotion had started to rewind them. Find them with "
    "`predastore standby deleted`, and restore them before they expire";

}  // namespace

Task<Result<void>> PromotionPlanner::fill(const BucketRecord* bucket, PromotionPlan* plan) const {
  const auto progress = snapshot_.buckets.find(bucket->name);
  if (progress != snapshot_.buckets.end()) plan->to_ms = snapshot_.promotion_ms(progress->second);
  if (plan->to_ms == 0) co_return Result<void>{};
  PREDA_CO_CHECK(co_await preview_rewind(&rewinder_, *bucket, plan->to_ms, &plan->effect));
  PREDA_CO_TRY(const bool exposes, co_await may_expose(bucket, plan));
  if (exposes) {
    *plan = {};
    plan->notes.push_back({bucket->name, "objects", kUnrewoundNote});
  }
  co_return Result<void>{};
}

Task<Result<void>> PromotionPlanner::execute(const BucketRecord* bucket) const {
  if (!snapshot_.promotes_complete_times()) co_return Result<void>{};
  const auto state = snapshot_.retained.find(bucket->name);
  if (state != snapshot_.retained.end() && state->second.rewound_to_ms != 0)
    co_return co_await rewind_for_promotion(&rewinder_, *bucket, state->second.rewound_to_ms);
  PromotionPlan plan;
  PREDA_CO_CHECK(co_await fill(bucket, &plan));
  if (!plan.notes.empty()) {
    MirrorStore store{context_};
    PREDA_CO_CHECK(co_await store.put_notes(kDeletionsNotes + bucket->name, std::move(plan.notes)));
  }
  if (plan.effect == RewindEffect{}) co_return Result<void>{};
  co_return co_await rewind_for_promotion(&rewinder_, *bucket, plan.to_ms);
}

// A stop must also open a bucket whose versions cannot move.
Task<Result<void>> PromotionPlanner::undo(const BucketRecord* bucket) const {
  const auto state = snapshot_.retained.find(bucket->name);
  const bool has_started = state != snapshot_.retained.end() && state->second.rewound_to_ms != 0;
  if (!has_started || snapshot_.spec->rewound_to_ms != 0) co_return Result<void>{};
  const Result<void> undone = co_await end_rewind(&rewinder_, *bucket);
  if (undone) co_return undone;
  MirrorNotes notes;
  notes.push_back({bucket->name, "objects", kPartlyRewoundNote});
  MirrorStore store{context_};
  co_return co_await store.put_notes(kDeletionsNotes + bucket->name, std::move(notes));
}

// Grants stay at their latest state, because all buckets share the identities, and no revocation
// may be undone. The read gate orders them with the latest objects, but not with earlier ones.
Task<Result<bool>> PromotionPlanner::may_expose(const BucketRecord* bucket,
                                                const PromotionPlan* plan) const {
  const RewindEffect& effect = plan->effect;
  const bool uncovers = effect.hidden_versions > 0 && bucket->was_versioned();
  if (!uncovers && effect.returning_versions + effect.changed_attributes == 0) co_return false;
  PREDA_CO_TRY(const std::int64_t owned_ms, co_await fetch_owned_since(context_, *bucket));
  if (owned_ms > plan->to_ms || snapshot_.withheld.buckets.contains(bucket->name)) co_return true;

  const WithheldReads past{.unordered_periods = snapshot_.withheld.unordered_periods};
  const std::int64_t ordered_ms = past.ordered_until(plan->to_ms);
  PREDA_CO_TRY(const bool is_regranted, co_await has_changed_grants(context_, *bucket, ordered_ms));
  if (is_regranted) co_return true;
  PREDA_CO_TRY(const auto accounts, co_await fetch_granting_accounts(context_, ordered_ms));
  co_return co_await may_admit_any(context_, *bucket, &accounts);
}

}  // namespace predastore::standby
