#pragma once

#include <cstdint>
#include <string>

namespace predastore::cluster {

// The state of the scheduled metadata backups, for `status` and the metrics.
struct BackupHealth {
  // Of the last verified backup. Before the first one, the time since the schedule was set.
  std::uint64_t age_seconds = 0;
  bool is_failing = false;  // the last attempt failed
  bool is_overdue = false;  // no backup for two intervals, or only failed attempts
  std::string problem;      // empty unless failing or overdue
};

}  // namespace predastore::cluster
