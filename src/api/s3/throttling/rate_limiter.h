#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "access/identity/identity.h"
#include "env/clock.h"
#include "s3wire/error_table.h"

namespace predastore::s3 {

// A token bucket that holds one second of its rate, starts full, and can go into debt. Any thread.
class RateBucket {
 public:
  void set_rate(std::uint64_t per_second) { rate_ = per_second; }  // positive; before all else
  std::uint64_t rate() const { return rate_; }

  bool try_take_one(Instant now);
  // Returns when the tokens may be used. Callers are served in order.
  Instant reserve(std::uint64_t count, Instant now);
  bool is_in_debt(Instant now) const { return full_at_.load() > now + kBurst; }
  bool is_full(Instant now) const { return full_at_.load() <= now; }

 private:
  static constexpr Duration kBurst = 1s;

  Duration cost(std::uint64_t count) const;

  std::atomic<std::uint64_t> rate_ = 1;
  std::atomic<Instant> full_at_ = Instant::min();
};

// The rate limits of all users and roles on one node. Any thread.
class RateLimiter {
 public:
  using Bandwidth = std::shared_ptr<RateBucket>;

  // Paced transfers occupy connections. A user at the bandwidth limit who has `transfers_max` of
  // them cannot start another.
  explicit RateLimiter(std::size_t transfers_max = 64) : transfers_max_(transfers_max) {}

  static bool is_limited(const access::Identity& caller) {
    return caller.rate_limit.requests_per_second != 0 || caller.rate_limit.bytes_per_second != 0;
  }
  // Counts one request, or returns SlowDown. A transfer holds the result, which is null without a
  // bandwidth limit, until it ends.
  S3Result<Bandwidth> admit(const access::Identity& caller, bool is_transfer, Instant now);
  // Counts further work of an admitted request as one request. Returns when it may start.
  Instant reserve_request(const access::Identity& caller, Instant now);
  std::uint64_t rejected_count() const { return rejected_count_; }

 private:
  struct Usage {
    RateBucket requests;
    Bandwidth bytes = std::make_shared<RateBucket>();

    std::size_t transfers() const { return static_cast<std::size_t>(bytes.use_count()) - 1; }
  };

  void prune(Instant now);
  S3Error reject(const access::Identity& caller, std::uint64_t limit, std::string_view unit);

  const std::size_t transfers_max_;
  std::atomic<std::uint64_t> rejected_count_ = 0;
  std::mutex mutex_;
  std::map<std::string, Usage> usage_;  // by unique id
  Instant prune_at_{};
};

}  // namespace predastore::s3
