#include "s3/throttling/rate_limiter.h"

#include <fmt/format.h>

#include <algorithm>

namespace predastore::s3 {

Duration RateBucket::cost(std::uint64_t count) const {
  return Duration{static_cast<Duration::rep>(count * 1'000'000'000 / rate_)};
}

bool RateBucket::try_take_one(Instant now) {
  for (Instant before = full_at_;;) {
    const Instant after = std::max(before, now) + cost(1);
    if (after > now + kBurst) return false;
    if (full_at_.compare_exchange_weak(before, after)) return true;
  }
}

Instant RateBucket::reserve(std::uint64_t count, Instant now) {
  for (Instant before = full_at_;;) {
    const Instant after = std::max(before, now) + cost(count);
    if (full_at_.compare_exchange_weak(before, after)) return after - kBurst;
  }
}

S3Result<RateLimiter::Bandwidth> RateLimiter::admit(const access::Identity& caller,
                                                    bool is_transfer, Instant now) {
  const access::RateLimit& limit = caller.rate_limit;
  const std::lock_guard lock(mutex_);
  if (now >= prune_at_) prune(now);
  Usage& usage = usage_[caller.unique_id];
  const bool is_paced = is_transfer && limit.bytes_per_second != 0;
  if (is_paced) {
    usage.bytes->set_rate(limit.bytes_per_second);
    if (usage.transfers() >= transfers_max_ && usage.bytes->is_in_debt(now))
      return reject(caller, limit.bytes_per_second, "bytes");
  }
  if (limit.requests_per_second != 0) {
    usage.requests.set_rate(limit.requests_per_second);
    if (!usage.requests.try_take_one(now))
      return reject(caller, limit.requests_per_second, "requests");
  }
  return is_paced ? usage.bytes : nullptr;
}

Instant RateLimiter::reserve_request(const access::Identity& caller, Instant now) {
  if (caller.rate_limit.requests_per_second == 0) return now;
  const std::lock_guard lock(mutex_);
  RateBucket& requests = usage_[caller.unique_id].requests;
  requests.set_rate(caller.rate_limit.requests_per_second);
  return requests.reserve(1, now);
}

void RateLimiter::prune(Instant now) {
  prune_at_ = now + 1min;
  std::erase_if(usage_, [now](const auto& entry) {
    const Usage& usage = entry.second;
    return usage.transfers() == 0 && usage.requests.is_full(now) && usage.bytes->is_full(now);
  });
}

S3Error RateLimiter::reject(const access::Identity& caller, std::uint64_t limit,
                            std::string_view unit) {
  ++rejected_count_;
  S3Error error{S3Code::SlowDown};
  error.log_detail =
      fmt::format("{} reached the limit of {} {} per second", caller.arn, limit, unit);
  error.message = fmt::format("Please reduce your request rate: {}.", error.log_detail);
  return error;
}

}  // namespace predastore::s3
