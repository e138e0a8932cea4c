#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "importer/control/import_control.h"

namespace predastore::importer {

// The running imports, for `status` and the metrics.
struct ImportHealth {
  std::uint64_t buckets = 0;
  std::uint64_t failing_buckets = 0;  // with an error, or with failed versions in the last pass
  bool is_suspended = false;          // the job is paused or stopped
  std::uint64_t bytes_per_second = 0;
  std::int64_t lag_ms = 0;  // the longest time since a bucket was caught up, or since its start
  std::vector<std::string> warnings{};
};

ImportHealth judge_imports(const ImportOverview& overview, std::int64_t now_ms);
// Needs one small query if no bucket is being imported.
Task<Result<ImportHealth>> fetch_import_health(ControlContext context, Instant deadline);

}  // namespace predastore::importer
