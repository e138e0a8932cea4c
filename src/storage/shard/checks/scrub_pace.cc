#include "shard/checks/scrub_pace.h"

#include <algorithm>

namespace predastore::shard {
namespace {

constexpr double kPeriodicBytesPerSecondMin = 64.0 * 1024;
constexpr double kBusyBytesPerSecondMax = 32.0 * 1024 * 1024;
// A priority pass takes one part in so many of the time. Unlike a rate, a share suits any drive.
constexpr int kPartsOnBusyDrive = 10;
constexpr int kPartsWithClients = 4;
// A read that was suspended together with its process must not cause a long pause.
constexpr Duration kYieldMax = 2s;

}  // namespace

Duration pause_after(const ScrubStep& step, const ShardStoreOptions& options) {
  using Seconds = std::chrono::duration<double>;
  const auto time_at = [&step](double bytes_per_second) {
    return std::chrono::duration_cast<Duration>(
        Seconds{static_cast<double>(step.size_bytes) / bytes_per_second});
  };
  const double period = Seconds{options.scrub_period}.count();
  const double needed = period > 0 ? static_cast<double>(step.drive_used_bytes) / period : 0;
  Duration interval = time_at(std::max(needed, kPeriodicBytesPerSecondMin));
  if (step.has_priority) {
    int parts = step.has_clients ? kPartsWithClients : 1;
    if (step.is_drive_busy) parts = kPartsOnBusyDrive;
    interval = std::min({interval, parts * step.duration, step.duration + kYieldMax});
  }
  if (step.is_drive_busy && options.scrub_bytes_per_second == 0)
    interval = std::max(interval, time_at(kBusyBytesPerSecondMax));
  if (options.scrub_bytes_per_second != 0)
    interval = std::max(interval, time_at(static_cast<double>(options.scrub_bytes_per_second)));
  return std::max(Duration::zero(), interval - step.duration);
}

}  // namespace predastore::shard
