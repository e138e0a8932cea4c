#include "shard/checks/scrub_pace.h"

#include <algorithm>

#include "env/disk_rest.h"

namespace predastore::shard {
namespace {

constexpr double kPeriodicBytesPerSecondMin = 64.0 * 1024;
constexpr int kBurstsPerPeriodMin = 14;
constexpr double kBusyBytesPerSecondMax = 32.0 * 1024 * 1024;
// A priority pass takes one part in so many of the time. Unlike a rate, a share suits any drive.
constexpr int kPartsOnBusyDrive = 10;
constexpr int kPartsWithClients = 4;
// A read that was suspended together with its process must not cause a long pause.
constexpr Duration kYieldMax = 2s;

}  // namespace

Duration burst_interval(const ShardStoreOptions& options) {
  if (options.scrub_period == Duration::zero()) return kBurstIntervalMax;
  return std::min(options.scrub_period / kBurstsPerPeriodMin, kBurstIntervalMax);
}

// One burst is spare, because a pass can start at the end of a burst.
std::uint64_t burst_bytes(std::uint64_t drive_used_bytes, const ShardStoreOptions& options) {
  const Duration interval = burst_interval(options);
  const auto count = std::max<Duration::rep>(1, (options.scrub_period / interval) - 1);
  const double least = kPeriodicBytesPerSecondMin * std::chrono::duration<double>{interval}.count();
  return std::max(drive_used_bytes / static_cast<std::uint64_t>(count),
                  static_cast<std::uint64_t>(least));
}

Duration pause_after(const ScrubStep& step, const ShardStoreOptions& options) {
  using Seconds = std::chrono::duration<double>;
  const auto time_at = [&step](double bytes_per_second) {
    return std::chrono::duration_cast<Duration>(
        Seconds{static_cast<double>(step.size_bytes) / bytes_per_second});
  };
  const double period = Seconds{options.scrub_period}.count();
  const double needed = period > 0 ? static_cast<double>(step.drive_used_bytes) / period : 0;
  Duration interval = time_at(std::max(needed, kPeriodicBytesPerSecondMin));
  if (step.is_burst && !step.is_drive_busy && !step.has_clients) interval = {};
  if (step.has_priority) {
    int parts = step.has_clients ? kPartsWithClients : 1;
    if (step.is_drive_busy) parts = kPartsOnBusyDrive;
    if (step.size_bytes == 0) interval = Duration::max();  // a seek has no rate
    interval = std::min({interval, parts * step.duration, step.duration + kYieldMax});
  }
  if (step.is_drive_busy && options.scrub_bytes_per_second == 0)
    interval = std::max(interval, time_at(kBusyBytesPerSecondMax));
  if (options.scrub_bytes_per_second != 0)
    interval = std::max(interval, time_at(static_cast<double>(options.scrub_bytes_per_second)));
  return std::max(Duration::zero(), interval - step.duration);
}

}  // namespace predastore::shard
