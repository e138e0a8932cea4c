#include "console/sign_in_limiter.h"

#include <algorithm>

namespace predastore::console {
namespace {

constexpr unsigned kFreeFailures = 5;
constexpr std::chrono::seconds kWaitMax = 1min;
constexpr Duration kForgetAfter = 15min;

}  // namespace

std::chrono::seconds SignInLimiter::wait_time(const std::string& subject, Instant now) const {
  const auto found = subjects_.find(subject);
  if (found == subjects_.end() || found->second.count < kFreeFailures) return 0s;
  const unsigned doublings = std::min(found->second.count - kFreeFailures, 6U);
  const Instant allowed = found->second.last + std::min(kWaitMax, 1s * (1 << doublings));
  return std::max(0s, std::chrono::ceil<std::chrono::seconds>(allowed - now));
}

void SignInLimiter::record_failure(const std::string& subject, Instant now) {
  if (subjects_.size() >= kSubjectsMax && !subjects_.contains(subject)) evict(now);
  Failures& failures = subjects_[subject];
  if (now - failures.last >= kForgetAfter) failures.count = 0;
  ++failures.count;
  failures.last = now;
}

// Keeps the subjects with the most failures, so that a flood of new ones does not release them.
void SignInLimiter::evict(Instant now) {
  std::erase_if(subjects_,
                [now](const auto& each) { return now - each.second.last >= kForgetAfter; });
  if (subjects_.size() < kSubjectsMax) return;
  subjects_.erase(
      std::ranges::min_element(subjects_, {}, [](const auto& each) { return each.second.count; }));
}

}  // namespace predastore::console
