#include "lifecycle/preview.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "lifecycle/key_walk.h"

namespace predastore::lifecycle {
namespace {

constexpr Duration kPreviewCallTimeout = 10s;

void count_due_action(const Action& action, RuleEffect& effect) {
  switch (action.kind) {
    case meta::LifecycleActionKind::expire_current: ++effect.due_objects; break;
    case meta::LifecycleActionKind::remove_noncurrent: ++effect.due_versions; break;
    case meta::LifecycleActionKind::transition: ++effect.due_transitions; return;
    case meta::LifecycleActionKind::abort_upload: ++effect.due_uploads; return;
    case meta::LifecycleActionKind::remove_marker: return;
  }
  effect.due_bytes += action.size_bytes;
}

void extrapolate_effect(RuleEffect& effect, double factor) {
  for (std::uint64_t* count :
       {&effect.matching_objects, &effect.matching_bytes, &effect.matching_versions,
        &effect.due_objects, &effect.due_versions, &effect.due_bytes, &effect.due_transitions})
    *count = static_cast<std::uint64_t>(std::llround(static_cast<double>(*count) * factor));
  effect.is_lower_bound = false;
}

}  // namespace

Task<Result<RuleEffect>> preview_rule(Environment env, meta::MetaService* meta, std::string bucket,
                                      Rule rule, Instant until) {
  rule.is_enabled = true;
  const Configuration alone{.rules = {rule}};
  const Instant deadline = std::max(until, env.clock.now()) + kPreviewCallTimeout;
  meta::LifecycleClient client{*meta};
  meta::LifecycleRange range;
  range.prefixes.emplace_back(rule.filter.key_prefix());
  RuleEffect effect;
  std::uint64_t objects_seen = 0;
  while (!effect.is_estimate) {
    PREDA_CO_TRY(const auto page, co_await client.range_page(bucket, range, deadline));
    // The safe time of an idle cluster lags, and storing the rule would advance it.
    const std::int64_t wall_ms = env.clock.wall_now().time_since_epoch().count();
    const Situation situation{page.versioning, page.basis.calendar,
                              std::max(page.safe_time_ms, wall_ms)};
    for (const meta::LifecycleKey& key : page.keys) {
      KeyWalk walk{*meta, alone, bucket, key, situation};
      for (bool has_time = true; has_time && !walk.is_done(); has_time = env.clock.now() < until) {
        PREDA_CO_TRY(const std::vector<Action> actions, co_await walk.next(deadline));
        for (const Action& action : actions) count_due_action(action, effect);
      }
      if (!walk.is_done()) effect.is_estimate = true;
      effect.matching_objects += walk.matches().objects;
      effect.matching_bytes += walk.matches().object_bytes;
      effect.matching_versions += walk.matches().noncurrent_versions;
      if (!key.versions.empty() && !key.versions.front().is_delete_marker) ++objects_seen;
      ++effect.keys_examined;
      range.after = key.key;
    }
    if (page.ends_scan) break;
    if (env.clock.now() >= until) effect.is_estimate = true;
  }
  effect.is_lower_bound = effect.is_estimate;
  if (!effect.is_estimate || !rule.filter.key_prefix().empty() || objects_seen == 0)
    co_return effect;
  if (effect.due_objects + effect.due_versions == 0) co_return effect;  // later keys may be older
  PREDA_CO_TRY(const auto uses, co_await meta->bucket_uses(0, deadline));
  const auto use = std::ranges::find(uses, bucket, &meta::BucketUse::bucket);
  if (use != uses.end() && !use->is_counting && use->objects > objects_seen)
    extrapolate_effect(effect,
                       static_cast<double>(use->objects) / static_cast<double>(objects_seen));
  co_return effect;
}

}  // namespace predastore::lifecycle
