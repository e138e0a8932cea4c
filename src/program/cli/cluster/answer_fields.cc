#include "cli/cluster/answer_fields.h"

#include <fmt/format.h>

#include <chrono>
#include <iterator>

#include "env/utc.h"

namespace predastore::cli {

std::string duration_text(double seconds) {
  if (seconds < 60) return fmt::format("{:.0f} s", seconds);
  if (seconds < 2 * 3600) return fmt::format("{:.0f} min", seconds / 60);
  return fmt::format("{:.1f} h", seconds / 3600);
}

std::string time_text(std::int64_t ms_since_1970) {
  if (ms_since_1970 == 0) return "-";
  return utc_text(WallTime{std::chrono::milliseconds{ms_since_1970}});
}

}  // namespace predastore::cli
