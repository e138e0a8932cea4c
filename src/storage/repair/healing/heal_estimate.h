#pragma once

#include <algorithm>
#include <cstdint>

#include "repair/healing/heal_status.h"
#include "repair/maintenance/upkeep_status.h"

// Estimates of the work that the leader does not know yet.
namespace predastore::repair {

// From 0 to 1, and 0 if it is unknown.
inline double scanned_share(const ReconcileStatus& scan) {
  if (scan.chunks_compared >= scan.chunks_expected) return 0;
  return static_cast<double>(scan.chunks_compared) / static_cast<double>(scan.chunks_expected);
}

// A drive's shards are spread over all keys, so the rest of a scan resembles its start.
inline double shards_to_find(const ReconcileStatus& scan) {
  const double share = scanned_share(scan);
  if (!scan.is_running || share == 0) return 0;
  return static_cast<double>(scan.shards_missing) * (1 - share) / share;
}

// Chunks that the leader has not read count with the average size.
inline double bytes_to_heal(const HealProgress& progress, std::uint64_t queue_length,
                            double unqueued_chunks) {
  std::uint64_t read = 0;
  for (const std::uint64_t count : progress.chunks_by_redundancy) read += count;
  const double unread = static_cast<double>(queue_length - std::min(queue_length, read));
  const double average =
      static_cast<double>(progress.bytes_done + progress.bytes_left) /
      static_cast<double>(std::max<std::uint64_t>(progress.chunks_done + read, 1));
  return static_cast<double>(progress.bytes_left) + (unread + unqueued_chunks) * average;
}

}  // namespace predastore::repair
