#include "meta/state/locks.h"

#include <algorithm>
#include <chrono>

#include "base/reason.h"
#include "meta/versions.h"

namespace predastore::meta {
namespace {

Error protected_by_lock() { return make_error(Reason::protected_by_lock); }

bool is_binding(const Retention& retention, std::int64_t safe_time_ms, bool bypasses_governance) {
  return retention.is_active_at(safe_time_ms) &&
         (retention.mode == RetentionMode::compliance || !bypasses_governance);
}

}  // namespace

Result<void> check_removable(const ObjectLock& lock, std::int64_t safe_time_ms,
                             bool bypasses_governance) {
  if (lock.legal_hold == LegalHold::on ||
      is_binding(lock.retention, safe_time_ms, bypasses_governance))
    return protected_by_lock();
  return {};
}

// Clients send dates with and without fractions of a second, so the same second is not earlier.
Result<Retention> change_retention(const Retention& current, Retention wanted,
                                   std::int64_t safe_time_ms, bool bypasses_governance) {
  if (!is_binding(current, safe_time_ms, bypasses_governance)) return wanted;
  if (wanted.mode != current.mode || wanted.until_ms / 1000 < current.until_ms / 1000)
    return protected_by_lock();
  wanted.until_ms = std::max(wanted.until_ms, current.until_ms);
  return wanted;
}

Result<void> check_new_lock(const BucketRecord& bucket, const ObjectLock& lock) {
  if (!bucket.has_object_lock && lock != ObjectLock{}) return make_error(Reason::no_object_lock);
  return {};
}

Result<void> check_default_retention(const DefaultRetention& retention) {
  const int periods = (retention.days > 0 ? 1 : 0) + (retention.years > 0 ? 1 : 0);
  if (periods != (retention.mode == RetentionMode::none ? 0 : 1) ||
      retention.days > kRetentionDaysMax || retention.years > kRetentionYearsMax)
    return make_error(ErrorCode::InvalidArgument,
                      "a default retention needs a mode and one period of at most 100 years");
  return {};
}

// Years are calendar years; from 29 February they end on 1 March.
Retention default_retention_from(const BucketRecord& bucket, std::int64_t created_ms) {
  namespace chrono = std::chrono;
  const DefaultRetention& rule = bucket.default_retention;
  if (rule.mode == RetentionMode::none) return {};
  const chrono::sys_time<chrono::milliseconds> created{chrono::milliseconds{created_ms}};
  const chrono::sys_days day = chrono::floor<chrono::days>(created);
  const chrono::sys_days last_day =
      chrono::sys_days{chrono::year_month_day{day} + chrono::years{rule.years}} +
      chrono::days{rule.days};
  return {rule.mode, (created + (last_day - day)).time_since_epoch().count()};
}

}  // namespace predastore::meta
